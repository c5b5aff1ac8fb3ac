-- A restarted batond reads that its node owns the group. That lease expires before the first renewal succeeds, and
-- server02 takes over. The renewal then proves only a new lease, and not ownership.
return scenario "the old lease expires before a restarted batond adopts it" {
    at(20, slow("server01", "store", 6), replace "server01"),
    at(51, restore_link("server01", "store")),
    expect.never "two nodes serve",
    ends(70),
}
