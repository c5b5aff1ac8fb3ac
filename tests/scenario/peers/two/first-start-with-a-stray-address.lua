return scenario "at the first start, a peer that has only the address waits for the one that serves" {
    at(0, cut("server01", "store"), bring_up("server02", "address")),
    at(3, restore_link("server01", "store")),
    expect.outage { at_most = 0, from = 30, to = 60 },
}
