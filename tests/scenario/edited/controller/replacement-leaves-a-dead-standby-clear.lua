return scenario "after a replacement, a dead standby does not block a repair" {
    at(30, crash "server02"),
    at(60, kill_daemon { restart = 2, set = { units = "data db2" } }),
    at(90, bring_down("server01", "service:db")),
    expect.logged("db on server01 is up", { from = 90, to = 110 }),
}
