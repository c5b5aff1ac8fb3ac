-- The peers are restarted one after the other while etcd is down. A restarted peer takes no group for one TTL, because
-- it may have lost the record of a promise.
return scenario "peers are restarted while etcd is down" {
    at(60,  lose_store()),
    at(80,  kill_daemon("server02", { restart = 1, records = "lost" })),
    at(100, kill_daemon("server03", { restart = 1, records = "lost" })),
    at(140, restore_store_late()),
    expect.never "two nodes serve",
    expect.never "a move",
    expect.serves("server01", { from = 20, to = 78 }),
    expect.serves("server01", { from = 200, to = 240 }),
    ends(240),
}
