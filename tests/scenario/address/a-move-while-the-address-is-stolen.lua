-- Clients can't reach the new active node, and would not reach the old one either: the move is not undone.
-- It may be reported as failed, if a probe of the service has failed before the move ends.
return scenario "a move while another machine has the floating address" {
    set { failback = false },
    at(60,  steal_address()),
    at(100, failover()),
    at(300, release_address()),
    expect.owner("server02", { from = 110, to = 350 }),
    expect.not_logged("server02: ip address del", { from = 100, to = 350 }),
    expect.active("server02", { from = 300, by = 340 }),
    ends(350),
}
