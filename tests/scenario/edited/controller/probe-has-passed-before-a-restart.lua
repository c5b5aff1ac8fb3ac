return scenario "the service hangs while the daemon is down" {
    set { restarts = 0 },
    at(60, kill_daemon { restart = 5, set = { every = 1 } }, hang_service("server01", "db")),
    expect.serves("server02", { from = 240 }),
}
