return scenario "a working service is not stopped again for a broken standby" {
    at(60, refuse_start "server02", cut("server01", "gateway")),
    expect.moves { exactly = 2 },
    expect.outage { at_most = 0, from = 120 },
    expect.never "a broken promise",
    ends "20m",
}
