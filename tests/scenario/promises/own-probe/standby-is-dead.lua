return scenario "a dead standby does not switch the policy's probe off" {
    at(30, crash "server02"),
    at(60, hang_service "server01"),
    expect.outage { at_most = 60 },
    expect.never "a broken promise",
    ends "5m",
}
