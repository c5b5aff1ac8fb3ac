return scenario "a service that dies or hangs behind a ban is restarted, and a planned move works" {
    set { fence = "hook" },
    at(40, ban "server01", ban "server02"),
    at(80, crash_service "server01"),
    expect.logged("restart in place done", { from = 80, by = 95 }),
    at(150, failover()),
    expect.serves("server02", { by = 170 }),
    at(250, hang_service "server02"),
    expect.logged("restart in place done", { from = 250, by = 310 }),
    expect.active("server02", { from = 320, to = 400 }),
    ends(400),
}
