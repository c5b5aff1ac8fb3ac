-- etcd is rolled back right after a move. The peer that made the move has read nothing from etcd since, and must still
-- detect the older epoch.
return scenario "the store is set back right after a move" {
    set { failback = false },
    at(60, failover { to = "server02", at = "server01", reason = "a move that the store forgets" }),
    at(61, roll_back_store()),
    expect.never "two nodes serve",
    expect.blocked("epoch", { by = 90 }),
    ends(120),
}
