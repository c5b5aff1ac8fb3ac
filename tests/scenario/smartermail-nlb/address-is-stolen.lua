-- Another machine answers for the floating address. The active node is well, and a move would not help: it stays, tells
-- the neighbours again where the address is, and a person is told who has it.
return scenario "another machine has the floating address" {
    at(60,  steal_address()),
    at(300, give_address_back()),
    expect.owner("server01", { from = 20, to = 400 }),
    expect.degraded("server01", { from = 90, to = 299 }),
    expect.logged("another machine has 10", { by = 100 }),
    expect.active("server01", { by = 330 }),
    expect.never "a move",
    expect.not_logged "restart in place",
    ends(400),
}
