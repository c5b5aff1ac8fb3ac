-- The active node crashes in failsafe mode, while etcd is down. When etcd is back, the other peers' promises expire and
-- one of them takes over.
return scenario "the active node dies in failsafe mode" {
    set { failback = false },
    at(60,  lose_store()),
    at(100, crash "server01"),
    at(130, restore_store()),
    expect.serves("server01", { from = 20, to = 99 }),
    expect.serves("server02", { from = 170, to = 220 }),
    expect.never "two nodes serve",
    ends(220),
}
