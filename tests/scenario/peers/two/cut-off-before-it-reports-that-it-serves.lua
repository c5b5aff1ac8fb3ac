-- At the very first start, server01 gets its lease, finds the service running, and loses etcd before it can report
-- that. It keeps serving while the lease is valid, which is longer than the settle time.
return scenario "cut off before it reports that it serves" {
    set { settle = 0.5 },
    running { "server01" },
    at(0.05, cut("server01", "store")),
    -- Nothing is known of server01, so the very first start needs a person.
    at(30, failover { to = "server02", at = "server02" }),
    expect.never "two nodes serve",
    expect.serves("server02", { from = 40, to = 60 }),
    ends(60),
}
