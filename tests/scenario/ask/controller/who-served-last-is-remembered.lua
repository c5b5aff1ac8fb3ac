return scenario "the last active node is remembered across a restart" {
    running { "server01" },
    at(60, crash "server01"),
    at(150, confirm_stopped("server01", { reason = "it is off" })),
    at(200, kill_daemon()),
    at(210, start_daemon()),
    at(300, recover "server01"),
    expect.serves("server01", { from = 400, to = 450 }),
    expect.blocked("none", { from = 400, to = 450 }),
    ends(450),
}
