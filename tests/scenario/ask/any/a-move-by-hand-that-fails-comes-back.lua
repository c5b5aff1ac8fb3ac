-- Returning the service to its previous node is not a failover, and needs no approval.
return scenario "a failed manual move is undone without approval" {
    running { "server01" },
    at(50, refuse_start "server02"),
    at(60, failover()),
    expect.serves("server01", { from = 200, to = 300 }),
    expect.blocked("none", { from = 0, to = 300 }),
    ends(300),
}
