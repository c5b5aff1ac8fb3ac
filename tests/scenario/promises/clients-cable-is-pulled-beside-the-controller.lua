return scenario "a controller in another network notices the pulled cable, and the service fails back" {
    at(0, cut("controller", "client")),
    at(60, lose_carrier "server01"),
    at(200, restore_carrier "server01"),
    expect.active("server02", { from = 72, to = 800 }),
    expect.active("server01", { from = 840 }),
    expect.outage { at_most = 9 },
    expect.never "a broken promise",
    ends "15m",
}
