-- The simulator knows only units that the group has had, so the unit is removed first.
return scenario "after a restart, a repair does not start an added unit that may run on the standby" {
    set { units = "data db cache" },
    at(20, reload { set = { units = "data db" } }),
    at(25, failover { to = "server02" }),
    at(35, failover { to = "server01" }),
    at(50, bring_up("server02", "service:cache"), refuse_login "server02"),
    at(60, kill_daemon { restart = 2, set = { units = "data db cache" } }),
    at(80, bring_down("server01", "service:db")),
    at(120, recover "server02"),
    expect.not_logged("cache on server01 is up", { from = 50, to = 120 }),
    expect.outage { at_most = 0, from = 170, to = 200 },
}
