return scenario "a foreign process listens on the standby" {
    at(50, run_outside_unit "server02"),
    expect.said "pid 4711",
    expect.not_said "the guardian of server02",
    expect.not_said "the watchdog switches",
    expect.outage { at_most = 0 },
    ends(150),
}
