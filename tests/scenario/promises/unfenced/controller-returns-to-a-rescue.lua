return scenario "the returning controller asks, and adopts the rescued node later" {
    at(60, unplug "controller", crash "server01"),
    at(80, rescue "server02"),
    at(90, plug_in "controller"),
    at(150, kill_daemon { restart = 2 }),
    at(200, recover "server01"),
    expect.blocked("unconfirmed", { at = 140 }),
    expect.outage { at_most = 0, from = 81 },
    expect.active("server02", { from = 220 }),
    expect.never "a broken promise",
    ends "4m",
}
