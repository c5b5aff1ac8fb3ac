-- An invariant of the simulator fails if server02 starts before server01 has synced the share.
return scenario "writes stay in the cache of the active node" {
    set { failback = false },
    at(50, delay_writes "server01"),
    at(60, failover { to = "server02" }),
    expect.serves("server02", { from = 65 }),
    ends(120),
}
