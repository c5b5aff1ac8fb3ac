return scenario "a watcher that finds its tombstone late kills in time, and needs no reset" {
    at(10, slow_stop("server01", 90)),
    at(60, cut("controller", "server01"), cut("server01", "server02"), cut("share", "server01")),
    at(73, restore_link("share", "server01")),
    expect.serves("server02", { by = 95 }),
    expect.not_logged "the watcher resets",
}
