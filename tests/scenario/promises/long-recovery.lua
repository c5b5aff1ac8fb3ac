return scenario "a recovery of 25 minutes ends" {
    at(50, slow_start("server01", 1500), slow_start("server02", 1500)),
    at(60, crash_service "server01"),
    expect.outage { at_most = "62m" },
    expect.never "a broken promise",
    ends "65m",
}
