return scenario "a repair starts what was recorded" {
    at(60, reload { set = { units = "data db2" } }),
    at(80, crash_service("server01", "db")),
    expect.logged("db on server01 is up", { from = 80, to = 100 }),
    expect.not_logged("db2 on server01 is up", { to = 140 }),
    expect.serves("server01", { from = 100, to = 140 }),
}
