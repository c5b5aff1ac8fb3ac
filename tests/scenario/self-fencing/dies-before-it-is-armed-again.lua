return scenario "a node that has stopped by itself, answers briefly and dies is still replaced" {
    at(60, cut("controller", "server01"), cut("server01", "server02")),
    at(74, restore_link("controller", "server01"),
        restore_link("server01", "server02"), slow("controller", "server01", 0.1)),
    at(77, crash "server01"),
    expect.serves("server02", { by = 150 }),
}
