return scenario "after a removal, a dead standby does not block a repair" {
    set { units = "data db cache" },
    at(30, crash "server02"),
    at(60, reload { set = { units = "data db" } }),
    at(80, bring_down("server01", "service:db")),
    expect.logged("db on server01 is up", { from = 80, to = 100 }),
}
