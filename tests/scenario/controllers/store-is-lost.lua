-- Without etcd nothing moves, and the service keeps running. A failure during the outage is handled afterwards.
return scenario "the store is lost" {
    at(20, lose_store()),
    at(60, crash_service "server01", refuse_start "server01"),
    at(90, restore_store()),
    expect.serves("server01", { from = 0, to = 59 }),
    expect.serves("nobody", { from = 61, to = 89 }),
    expect.serves("server02", { from = 110, to = 150 }),
    ends(150),
}
