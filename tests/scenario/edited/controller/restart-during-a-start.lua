return scenario "the daemon is killed as it sends a start, and restarts with other resources" {
    at(60, reload { edit = "commands" }),
    at(80, failover { to = "server02" }),
    at(step("start db", { on = "server02" }), kill_daemon { restart = 2, edit = "names" }),
    at(400, failover { to = "server01" }),
    expect.serves("server01", { from = 410 }),
}
