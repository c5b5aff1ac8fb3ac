return scenario "a planned move waits for no lease, and the old node is disarmed" {
    at(60, failover { to = "server02" }),
    at(65, cut("controller", "server01"), cut("server01", "server02"), cut("share", "server01")),
    expect.outage { at_most = 2 },
    expect.not_logged "the watcher kills",
    ends(200),
}
