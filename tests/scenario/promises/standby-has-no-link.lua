return scenario "a standby without its link neither takes over, nor makes the active node look bad" {
    at(0, cut("controller", "client")),
    at(60, lose_carrier "server02"),
    at(200, crash_service "server01"),
    expect.never "a move",
    expect.outage { at_most = 5 },
    expect.never "a broken promise",
    ends "8m",
}
