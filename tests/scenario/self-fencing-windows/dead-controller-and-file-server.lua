return scenario "without controller and share the watcher kills, and the service returns with them" {
    at(60, lose_share(), kill_daemon { restart = 100 }),
    at(150, restore_share()),
    expect.logged("the watcher kills the resources of server01", { from = 70, by = 81 }),
    expect.outage { at_most = 180 },
    ends(500),
}
