-- Two minutes after the file server is back, the service still hangs. Only then is it stopped.
return scenario "the service does not recover after the share" {
    at(60,  lose_share()),
    at(100, hang_service "server01"),
    at(300, restore_share()),
    expect.not_logged("on server01 is down", { from = 0, to = 415 }),
    expect.outage { from = 520, to = 600, at_most = 0 },
    ends(600),
}
