return scenario "a dead file server kills nothing, even if batond restarts meanwhile" {
    at(60, lose_share()),
    at(600, kill_daemon { restart = 2 }),
    at(3600, restore_share()),
    expect.never "a move",
    expect.not_logged "the watcher kills",
    ends(4000),
}
