return scenario "a removed unit is not missed, and does not hold back a later addition" {
    set { units = "data db web" },
    at(60, reload { set = { units = "data db" } }),
    at(65, bring_down("server01", "service:web")),
    at(80, reload { set = { units = "data db cache" } }),
    at(100, failover { to = "server02" }),
    expect.serves("server01", { from = 20, to = 99 }),
    expect.serves("server02", { from = 110, to = 140 }),
    expect.logged("cache on server01 is up", { from = 80, to = 99 }),
    expect.not_logged("web on server01 is up", { from = 20, to = 140 }),
    expect.not_logged("restart in place"),
}
