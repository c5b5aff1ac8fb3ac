-- Without failsafe, an active node that can't renew its lease stops before the lease expires. No node can take the
-- group while etcd is down; one serves again when etcd is back.
return scenario "the lease store is lost" {
    at(60,  lose_store()),
    at(180, restore_store()),
    expect.serves("server01", { from = 20, to = 62 }),
    expect.serves("nobody", { from = 69, to = 180 }),
    expect.serves("server01", { from = 220, to = 240 }),
    expect.blocked("none", { from = 220, to = 240 }),
    expect.never "two nodes serve",
    ends(240),
}
