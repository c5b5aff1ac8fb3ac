return scenario "a dead service is down, even if two nodes have its address" {
    at(40, pause()),
    at(60, crash_service "server01"),
    at(90, bring_up("server02", "address")),
    expect.never "a broken promise",
    ends "5m",
}
