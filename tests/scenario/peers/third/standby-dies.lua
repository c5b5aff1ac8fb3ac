return scenario "the standby dies, and the service is untouched" {
    at(60, crash "server02"),
    expect.serves("server01", { from = 20, to = 200 }),
    expect.outage { at_most = 0 },
    ends(200),
}
