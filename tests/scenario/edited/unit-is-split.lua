return scenario "two units replace one" {
    at(60, reload { set = { units = "data db2 web" } }),
    at(100, failover { to = "server02" }),
    expect.serves("server01", { from = 20, to = 99 }),
    expect.serves("server02", { from = 110, to = 140 }),
    expect.logged({ "db on server01 is down", "data on server01 is down" }, { from = 100, to = 110 }),
    expect.not_logged("is up", { from = 20, to = 99 }),
}
