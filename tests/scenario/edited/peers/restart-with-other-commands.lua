return scenario "the active peer restarts with other commands" {
    at(60, kill_daemon("server01", { restart = 1, edit = "commands" })),
    at(100, failover { to = "server02" }),
    expect.serves("server01", { from = 20, to = 99 }),
    expect.serves("server02", { from = 110, to = 140 }),
}
