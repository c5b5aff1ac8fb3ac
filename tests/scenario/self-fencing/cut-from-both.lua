return scenario "a node with cached writes and a slow clock resets before the other one starts" {
    at(10, delay_writes "server01", drift_clock("server01", -45000)),
    at(60, cut("controller", "server01"), cut("server01", "server02")),
    at(63.6, cut("share", "server01")),
    expect.logged { "the watcher resets server01", "on server02 is up" },
}
