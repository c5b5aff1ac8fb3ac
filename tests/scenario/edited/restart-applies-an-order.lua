return scenario "an operator's restart starts the resources in their new order" {
    at(60, reload { set = { units = "db data" } }),
    at(100, restart()),
    expect.logged({ "db on server01 is down", "data on server01 is down", "db on server01 is up",
        "data on server01 is up" }, { from = 100, to = 110 }),
    expect.serves("server01", { from = 110, to = 160 }),
}
