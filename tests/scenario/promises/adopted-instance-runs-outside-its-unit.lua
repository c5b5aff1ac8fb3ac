return scenario "an instance outside its unit is adopted without a restart" {
    at(0, run_outside_unit "server01"),
    expect.outage { at_most = 0 },
    expect.active("server01", { from = 20 }),
    expect.never "a broken promise",
    ends "1m",
}
