-- The simulator knows only units that the group has had, so the unit is removed first.
return scenario "an added unit runs on a peer that does not have the new configuration yet" {
    set { units = "data db cache" },
    at(20, reload { set = { units = "data db" } }),
    at(25, failover { to = "server02" }),
    at(35, failover { to = "server01" }),
    at(50, bring_up("server02", "service:cache")),
    at(60, reload("server01", { set = { units = "data db cache" } })),
    at(120, reload("server02", { set = { units = "data db cache" } })),
    expect.not_logged("cache on server01 is up", { from = 50, to = 120 }),
    expect.logged({ "cache on server02 is down", "cache on server01 is up" }, { from = 120, to = 170 }),
}
