return scenario "the only unit that does not run is removed" {
    set { units = "data db web" },
    at(55, pause { reason = "work on web" }),
    at(59, crash_loop("server01", "web")),
    at(59.5, resume()),
    at(60.9, reload { set = { units = "data db" } }),
    expect.serves("server01", { from = 62, to = 120 }),
}
