-- Another machine answers for the floating address. The active node is healthy, so a move would not help. Baton
-- announces the address again, and reports the other machine.
return scenario "another machine has the floating address" {
    at(60,  steal_address()),
    at(300, release_address()),
    expect.owner("server01", { from = 20, to = 400 }),
    expect.degraded("server01", { from = 90, to = 299 }),
    expect.logged("also has the address 10", { by = 100 }),
    expect.active("server01", { by = 330 }),
    expect.never "a move",
    expect.not_logged "restart in place",
    ends(400),
}
