return scenario "batond is killed during a fence drill, and the move ends without a reset" {
    at(60, fence_drill()),
    at(65, kill_daemon()),
    at(68, start_daemon()),
    expect.logged "batond ended during the drill",
    expect.not_logged "the watcher resets",
    expect.outage { at_most = 5 },
    ends(200),
}
