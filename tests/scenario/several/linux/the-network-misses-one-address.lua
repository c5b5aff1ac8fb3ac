-- Each address is announced again and again, not only the first.
return scenario "the network misses the move of the last address" {
    set { failback = false },
    at(50, miss_address "fd00::100"),
    at(60, failover { to = "server02", reason = "kernel update" }),
    expect.active("server02", { from = 100, to = 200 }),
    expect.outage { at_most = 15 },
    ends(200),
}
