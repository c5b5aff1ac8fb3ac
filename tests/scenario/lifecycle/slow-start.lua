-- Every start takes 45 s. The move waits for it, and nothing is stopped for being slow.
return scenario "a start takes 45 s on both nodes" {
    set { failback = false },
    at(50, slow_start("server01", 45), slow_start("server02", 45)),
    at(60, failover { to = "server02" }),
    expect.serves("server02", { from = 110 }),
    expect.outage { at_most = 47 },
    expect.moves { exactly = 1 },
    ends(600),
}
