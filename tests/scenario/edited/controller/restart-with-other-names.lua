return scenario "the daemon restarts twice with other resources" {
    at(60, kill_daemon { restart = 2, edit = "names" }),
    at(70, kill_daemon { restart = 2, edit = "names" }),
    at(100, failover { to = "server02" }),
    expect.serves("server01", { from = 20, to = 99 }),
    expect.serves("server02", { from = 110, to = 140 }),
}
