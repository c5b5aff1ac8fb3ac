return scenario "the returning controller fences the old node, and adopts the rescued one" {
    at(60, unplug "controller", crash "server01"),
    at(80, rescue "server02"),
    at(90, plug_in "controller"),
    expect.outage { at_most = 0, from = 81 },
    expect.active("server02", { from = 130 }),
    expect.never "a broken promise",
    ends "4m",
}
