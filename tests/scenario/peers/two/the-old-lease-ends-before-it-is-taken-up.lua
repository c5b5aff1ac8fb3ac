-- A new daemon reads that the baton is its node's. Before its first renewal comes through, that lease runs
-- out, and server02 takes over. The renewal proves a new lease, and nothing of the baton.
return scenario "the old lease ends before it is taken up" {
    at(20, slow("server01", "store", 6), replace "server01"),
    at(51, restore_link("server01", "store")),
    expect.never "two nodes serve",
    ends(70),
}
