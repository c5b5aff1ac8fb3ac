-- Clients can't reach the new active node, and would not reach the old one either: the move is not undone.
return scenario "a move while another machine has the floating address" {
    set { failback = false },
    at(60,  steal_address()),
    at(100, failover()),
    at(300, release_address()),
    expect.owner("server02", { from = 110, to = 350 }),
    expect.never "a failed move",
    expect.active("server02", { from = 300, by = 340 }),
    ends(350),
}
