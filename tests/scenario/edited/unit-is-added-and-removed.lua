return scenario "an added unit is recorded and started" {
    at(60, reload { set = { units = "data db web" } }),
    at(80, reload { set = { units = "data db" } }),
    at(100, failover { to = "server02" }),
    expect.serves("server01", { from = 20, to = 99 }),
    expect.serves("server02", { from = 110, to = 140 }),
    expect.logged("web on server01 is up", { from = 60, to = 75 }),
    expect.logged({ "web on server01 is down", "db on server01 is down", "data on server01 is down" },
        { from = 100, to = 110 }),
}
