return scenario "the active peer dies after an edit" {
    at(60, reload { set = { units = "data db2" } }),
    at(80, kill_daemon "server01"),
    expect.serves("server02", { from = 110 }),
}
