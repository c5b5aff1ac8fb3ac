return scenario "a foreign process listens on the standby" {
    at(50, run_outside_unit "server02"),
    expect.logged "pid 4711",
    expect.not_logged "the guardian of server02",
    expect.not_logged "the watchdog switches",
    expect.outage { at_most = 0 },
    ends(150),
}
