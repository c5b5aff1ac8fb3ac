return scenario "a start on the rebooted active node needs no approval" {
    running { "server01" },
    at(60, crash "server01"),
    at(200, recover "server01"),
    expect.serves("server01", { from = 300, to = 400 }),
    expect.blocked("none", { from = 300, to = 400 }),
    expect.standby("server02", { from = 30, to = 400 }),
    ends(400),
}
