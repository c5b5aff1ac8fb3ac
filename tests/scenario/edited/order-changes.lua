return scenario "resources stop in the reverse of their recorded start order" {
    at(60, reload { set = { units = "db data" } }),
    at(100, failover { to = "server02" }),
    expect.serves("server01", { from = 20, to = 99 }),
    expect.serves("server02", { from = 110, to = 140 }),
    expect.not_logged("data on server01 is down", { to = 105 }),
    at(step("stop"), slow_stop("server01", 6, "db")),
}
