return scenario "an operator's restart applies a pending edit" {
    at(60, reload { set = { units = "data db2" } }),
    at(100, restart()),
    expect.not_logged("db2 on server01 is up", { to = 99 }),
    expect.logged({ "db on server01 is down", "db2 on server01 is up" }, { from = 100, to = 110 }),
    expect.not_logged("db on server01 is up", { from = 100, to = 160 }),
    expect.serves("server01", { from = 110, to = 160 }),
}
