-- Only the active node's way to the store is gone. The others consent, and promise to leave the
-- baton alone although its lease is over: the service stays where it is.
return scenario "the active node loses sight of the store, and all consent" {
    at(60,  cut("server01", "store")),
    at(200, restore_link("server01", "store")),
    expect.serves("server01", { from = 20, to = 260 }),
    expect.owner("server01", { from = 230, to = 260 }),
    expect.outage { at_most = 0 },
    expect.never "two nodes serve",
    ends(260),
}
