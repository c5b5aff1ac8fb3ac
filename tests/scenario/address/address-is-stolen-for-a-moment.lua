-- Probe failures during an address conflict must not count after the conflict has ended.
return scenario "another machine has the floating address for a moment" {
    at(101, steal_address()),
    at(110, release_address()),
    expect.not_logged "restart in place",
    expect.never "a move",
    ends(150),
}
