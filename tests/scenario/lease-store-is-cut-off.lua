-- The lease store is unreachable. A single controller keeps its state in the journal, so nothing moves.
return scenario "the lease store is cut off" {
    at(60,  cut("controller", "store")),
    at(300, restore_link("controller", "store")),
    expect.active("server01", { from = 20, to = 360 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    expect.never "a block",
    ends(360),
}
