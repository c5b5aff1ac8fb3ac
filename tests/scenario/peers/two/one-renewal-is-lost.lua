-- One lease renewal is lost or late. Two attempts fit in before the active node must stop, so nothing happens. A
-- renewal is two requests to etcd, so on the slow link it takes 1.8 s of the 2 s allowed.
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
