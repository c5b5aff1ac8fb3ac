-- A renewal is lost, or late. Two fit into a lease before its active node has to stop: nobody notices.
-- Each is two calls to the store, so here it takes 1.8 of its 2 s.
return scenario "one renewal is lost" {
    at(59.5, cut("server01", "store")),
    at(60.5, restore_link("server01", "store")),
    at(90,  slow("server01", "store", 0.45)),
    at(120, restore_link("server01", "store")),
    expect.active("server01", { from = 20, to = 180 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    expect.never "a command",
    ends(180),
}
