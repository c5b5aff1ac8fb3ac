return scenario "each outage gets a restart if no move comes" {
    at(30, crash "server02"),
    at(60, hang_service "server01"),
    at(200, hang_service "server01"),
    expect.outage { at_most = 100 },
    expect.never "a broken promise",
    ends "8m",
}
