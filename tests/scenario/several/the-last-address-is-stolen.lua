-- Another machine answers for one address. A move would not help, so the service stays, and Baton reports the address.
return scenario "another machine has the last address" {
    at(60,  steal_address "fd00::100"),
    at(300, release_address "fd00::100"),
    expect.owner("server01", { from = 20, to = 400 }),
    expect.degraded("server01", { from = 90, to = 299 }),
    expect.logged("also has the address fd00::100", { by = 100 }),
    expect.not_logged "also has the address 10",
    expect.active("server01", { by = 330 }),
    expect.never "a move",
    expect.not_logged "restart in place",
    ends(400),
}
