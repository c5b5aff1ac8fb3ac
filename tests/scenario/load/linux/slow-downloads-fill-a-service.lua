-- The service has no room to write for most of the time.
return scenario "a service that is full of slow downloads is left alone until it hangs" {
    at(30, download_sessions()),
    at(60, overload()),
    at(300, hang_service "server01"),
    expect.not_logged("restart in place", { from = 0, to = 300 }),
    expect.logged("restart in place", { from = 300, to = 420 }),
    expect.never "a broken promise",
    ends(480),
}
