return scenario "the service leaves a server whose link to the clients is down" {
    at(60, lose_carrier "server01"),
    expect.active("server02", { from = 70 }),
    expect.outage { at_most = 8 },
    expect.never "a broken promise",
    ends "15m",
}
