return scenario "the controller renews a lease until the watcher is disarmed" {
    at(50, fill_disk()),
    at(60, pause()),
    at(90, lose_share()),
    expect.not_logged "the watcher resets",
    ends(200),
}
