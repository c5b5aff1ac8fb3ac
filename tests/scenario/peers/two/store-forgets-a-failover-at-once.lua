-- etcd is rolled back right after a grant, before any watch has reported it. The new owner must not keep serving,
-- because the next node to boot would get the same epoch.
return scenario "etcd is rolled back right after a failover" {
    at(60,     crash "server01"),
    at(68.016, roll_back_store()),
    at(120,    recover "server01"),
    expect.blocked("epoch", { from = 75, to = 180 }),
    expect.never "two nodes serve",
    ends(180),
}
