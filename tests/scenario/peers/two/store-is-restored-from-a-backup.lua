-- etcd is restored to its state before the last move. A peer that knows a later epoch blocks the group until an
-- operator resumes it.
return scenario "the store is restored from a backup" {
    set { failback = false },
    at(60,  failover { to = "server02", at = "server01", reason = "a move that it will not know of" }),
    at(120, roll_back_store()),
    at(240, resume { at = "server01", reason = "it is the right one" }),
    expect.active("server02", { from = 80, to = 119 }),
    expect.blocked("epoch", { by = 150 }),
    expect.logged("it was restored from an old copy", { from = 120, to = 125 }),
    expect.blocked("none", { from = 270, to = 300 }),
    expect.serves("server01", { from = 270, to = 300 }),
    expect.never "two nodes serve",
    ends(300),
}
