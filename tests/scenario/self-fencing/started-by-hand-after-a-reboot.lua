return scenario "a service that was seen without a watcher is not covered by an old grant" {
    at(59, action_fails("watcher.arm")),
    at(60, crash "server01"),
    at(66, recover "server01", bring_up("server01", "service"), bring_up("server01", "address")),
    at(75, cut("controller", "server01"), cut("server01", "server02")),
    expect.not_logged "on server02 is up",
    ends(300),
}
