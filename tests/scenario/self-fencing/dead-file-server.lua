return scenario "a dead file server resets nobody, even if batond restarts meanwhile" {
    at(60, lose_share()),
    at(600, kill_daemon { restart = 2 }),
    at(3600, restore_share()),
    expect.never "a move",
    expect.not_logged "on server01 is down",
    expect.not_logged "the watcher resets",
    ends(4000),
}
