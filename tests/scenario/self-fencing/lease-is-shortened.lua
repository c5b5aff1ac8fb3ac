return scenario "the wait follows the lease that the node has, not the edited one" {
    at(60, cut("controller", "server01"), cut("server01", "server02"), cut("share", "server01")),
    at(61, reload { set = { fence = "self lease=5" } }),
    expect.logged { "the watcher resets server01", "on server02 is up" },
}
