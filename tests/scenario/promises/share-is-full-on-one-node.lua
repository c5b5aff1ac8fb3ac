return scenario "a full share holds up no move to a node that finds room on it" {
    at(30, fill_share "server01"),
    at(60, hang_service "server01"),
    expect.outage { at_most = 60 },
    expect.never "a broken promise",
    ends "5m",
}
