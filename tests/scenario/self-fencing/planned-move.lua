return scenario "a planned move waits for no lease, and disarms the old node" {
    at(60, failover { to = "server02" }),
    at(61, cut("controller", "server01"), cut("server01", "server02"), cut("share", "server01")),
    expect.outage { at_most = 1 },
    expect.not_logged "the watcher resets",
    ends(200),
}
