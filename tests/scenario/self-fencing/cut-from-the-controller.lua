return scenario "a node that finds its tombstone stops without a reset" {
    at(10, slow_stop("server01", 90)),
    at(60, cut("controller", "server01"), cut("server01", "server02")),
    expect.serves("server02", { by = 95 }),
    expect.not_logged "the watcher resets",
}
