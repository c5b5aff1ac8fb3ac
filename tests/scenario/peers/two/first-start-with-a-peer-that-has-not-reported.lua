return scenario "at the first start, a peer that has only the address waits for the status of the other one" {
    at(0.1, cut("server01", "store")),
    at(1, bring_up("server02", "address")),
    at(8, restore_link("server01", "store")),
    expect.outage { at_most = 0, from = 50, to = 80 },
}
