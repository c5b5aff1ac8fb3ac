return scenario "a dead watcher is replaced without an outage" {
    at(60, hang_watcher "server01"),
    at(80, cut("controller", "server01"), cut("server01", "server02"), cut("share", "server01")),
    expect.outage { at_most = 0, from = 20, to = 79 },
    expect.logged { "the watcher kills the resources of server01", "server02 is granted ownership" },
}
