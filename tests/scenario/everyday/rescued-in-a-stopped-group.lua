return scenario "the operator's stop also ends an instance that somebody has rescued since" {
    at(60, unplug "controller", crash "server01"),
    at(130, crash "server02"),
    at(140, recover "server01"),
    at(170, stop()),
    at(250, rescue "server01", plug_in "controller"),
    expect.serves("nobody", { from = 290, to = 300 }),
    expect.never "a broken promise",
    ends(300),
}
