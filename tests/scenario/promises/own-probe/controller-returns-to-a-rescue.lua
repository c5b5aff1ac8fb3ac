return scenario "the returning controller hears of the rescue before it starts anything" {
    at(60, unplug "controller", crash "server01"),
    at(70, rescue "server02"),
    at(110, recover "server01"),
    at(150, plug_in "controller"),
    expect.serves("server02", { from = 71 }),
    expect.never "a broken promise",
    ends "4m",
}
