return scenario "a replaced unit that still serves is started on the standby too" {
    at(30, reload { set = { units = "data newdb" } }),
    at(60, bring_up("server02", "service:db")),
    at(100, failover { to = "server02" }),
    expect.logged("service:db on server02 is down", { from = 60, to = 66 }),
    expect.logged("newdb on server02 is up", { from = 100, to = 110 }),
}
