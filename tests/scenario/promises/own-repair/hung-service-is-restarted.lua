return scenario "a repair that does not help gives way to the restart" {
    at(60, hang_service "server01"),
    expect.outage { at_most = 120 },
    expect.never "a move",
    expect.never "a broken promise",
    ends "6m",
}
