return scenario "the standby dies with the controller, and the service is untouched" {
    at(60, crash "server02"),
    at(3600, recover "server02"),
    expect.serves("server01", { from = 10, to = 3800 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    expect.not_logged "the watcher resets",
    ends(3800),
}
