return scenario "an added unit is no failure at a restart" {
    set { restarts = 0 },
    at(60, kill_daemon { restart = 2, set = { units = "cache data db" } }),
    at(100, failover { to = "server02" }),
    expect.serves("server01", { from = 20, to = 99 }),
    expect.serves("server02", { from = 110, to = 140 }),
    expect.logged("cache on server01 is up", { from = 60, to = 85 }),
}
