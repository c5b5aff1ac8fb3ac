return scenario "a node with a slow clock kills its resources before the other one starts, and is not reset" {
    set { failback = false },
    at(10, drift_clock("server01", -45000)),
    at(60, cut("controller", "server01"), cut("server01", "server02")),
    at(63.6, cut("share", "server01")),
    at(200, restore_link("controller", "server01"),
        restore_link("server01", "server02"), restore_link("share", "server01")),
    expect.logged { "the watcher kills the resources of server01", "server02 is granted ownership" },
    expect.serves("server02", { from = 110, to = 300 }),
    expect.standby("server01", { by = 280 }),
    expect.not_logged "the watcher resets",
}
