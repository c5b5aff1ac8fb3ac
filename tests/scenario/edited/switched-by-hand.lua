return scenario "a person stops the old unit and starts the new one" {
    at(50, pause { reason = "rename" }),
    at(60, reload { set = { units = "data db2" } }),
    at(70, bring_down("server01", "service:db"), bring_up("server01", "service:db2")),
    at(80, resume()),
    at(100, failover { to = "server02" }),
    expect.serves("server01", { from = 20, to = 99 }),
    expect.serves("server02", { from = 110, to = 140 }),
    expect.not_logged("db on server01 is up", { from = 20, to = 140 }),
    expect.logged({ "db2 on server01 is down", "data on server01 is down" }, { from = 100, to = 110 }),
}
