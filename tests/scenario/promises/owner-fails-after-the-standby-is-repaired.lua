return scenario "a new fault of the active node tries the unrepaired standby" {
    at(60, jam_service "server01"),
    at(1000, recover_service "server01"),
    at(1500, cut("server02", "gateway"), cut("client", "server02")),
    expect.outage { at_most = 30, from = 1000 },
    expect.never "a broken promise",
    ends "30m",
}
