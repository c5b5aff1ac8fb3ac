return scenario "a crash counts at the first report" {
    at(61, crash_service "server01"),
    expect.outage { at_most = 2.5 },
    expect.never "a move",
    ends(90),
}
