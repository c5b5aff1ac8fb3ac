return scenario "a server that comes back needs no yes" {
    running { "server01" },
    at(60, crash "server01"),
    at(200, recover "server01"),
    expect.serves("server01", { from = 300, to = 400 }),
    expect.blocked("none", { from = 300, to = 400 }),
    expect.standby("server02", { from = 30, to = 400 }),
    ends(400),
}
