-- A stop that leaves one address has failed. The move is cancelled, and the active node adds the other addresses again.
-- The service was stopped before the addresses, so it is started again.
return scenario "one address can't be removed" {
    set { failback = false },
    at(50, action_fails("address:10.9.0.101.delete", { on = "server01" })),
    at(60, failover { to = "server02", reason = "kernel update" }),
    expect.logged "move to server02 cancelled",
    expect.serves("server01", { from = 75, to = 200 }),
    expect.active("server01", { from = 100, to = 200 }),
    expect.outage { at_most = 15 },
    ends(200),
}
