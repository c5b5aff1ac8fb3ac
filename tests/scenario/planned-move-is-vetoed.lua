-- A hook vetoes the move because a backup runs. Nothing is stopped, and the next attempt after the backup succeeds.
return scenario "a planned move is vetoed" {
    set { failback = false },
    at(50,  veto()),
    at(60,  failover { to = "server02", reason = "kernel update" }),
    at(200, no_veto()),
    at(260, failover { to = "server02", reason = "kernel update" }),
    expect.owner("server01", { from = 20, to = 259 }),
    expect.outage { from = 0, to = 259, at_most = 0 },
    expect.logged("vetoed", { by = 65 }),
    expect.active("server02", { by = 280 }),
    expect.moves { exactly = 1 },
    ends(320),
}
