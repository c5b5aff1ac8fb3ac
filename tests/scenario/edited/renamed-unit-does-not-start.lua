return scenario "a renamed unit is not taken for a new one: its failure moves the service" {
    at(60, reload { set = { units = "data db2 extra" } }),
    at(61, refuse_start("server01", "db2")),
    at(100, restart()),
    expect.serves("server02", { from = 150, to = 300 }),
    ends(300),
}
