-- On a busy server, new connections wait in the kernel's queue while the sessions are answered.
return scenario "a service that is merely slow is not full" {
    at(30, open_sessions()),
    at(60, slow_service "server01"),
    expect.not_logged "takes no new clients",
    expect.not_logged "restart in place",
    expect.moves { exactly = 0 },
    expect.never "a broken promise",
    ends(400),
}
