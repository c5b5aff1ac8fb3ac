return scenario "a dead controller, a restart and a reload leave the service untouched" {
    at(60, kill_daemon { restart = 3600 }),
    at(3700, reload()),
    at(3800, crash "server01"),
    expect.outage { at_most = 0, from = 20, to = 3799 },
    expect.serves("server02", { by = 3836 }),
    expect.not_logged "the watcher kills",
}
