return scenario "a controller outside the clients' network leaves a server alone whose service answers a standby" {
    at(0, cut("controller", "client")),
    at(60, cut("controller", "server01")),
    at("20m", crash "server01"),
    expect.serves("server01", { from = 1, to = 1199 }),
    expect.serves("server02", { from = 1225 }),
    expect.never "a broken promise",
    ends "22m",
}
