-- The clocks drift apart as far as the lease's safety margin allows, and the active node loses etcd. It must stop
-- before the other node starts.
return scenario "clocks drift, and the active node loses the store" {
    set { failback = false },
    at(10,  drift_clock("server01", -500), drift_clock("server02", 500)),
    at(3600, cut("server01", "store")),
    at(3700, restore_link("server01", "store")),
    at(3800, drift_clock("server01", 500), drift_clock("server02", -500)),
    at(7200, cut("server02", "store")),
    expect.active("server01", { from = 20, to = 3599 }),
    expect.serves("server02", { from = 3630, to = 7199 }),
    expect.serves("server01", { from = 7230, to = 7260 }),
    expect.never "two nodes serve",
    expect.moves { exactly = 2 },
    ends(7260),
}
