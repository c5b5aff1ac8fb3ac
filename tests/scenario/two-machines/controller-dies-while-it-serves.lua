return scenario "nothing fails over when the controller's own machine dies while it serves" {
    set { failback = false },
    at(60, failover()),
    at(100, fence_drill()),
    at(120, crash "server02"),
    at(300, recover "server02"),
    expect.logged "server02 is the controller's own machine",
    expect.serves("nobody", { from = 121, to = 300 }),
    expect.not_logged "the watcher resets",
    expect.serves("server02", { by = 400 }),
    ends(400),
}
