return scenario "a restart in place needs no approval" {
    running { "server01" },
    at(60, crash_service "server01"),
    expect.serves("server01", { from = 90, to = 200 }),
    expect.blocked("none", { from = 0, to = 200 }),
    ends(200),
}
