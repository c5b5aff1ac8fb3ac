return scenario "a probe from before the controller's freeze does not fail a start" {
    at(100, miss_address(), crash_service "server01"),
    at(120, crash_service "server01"),
    at(121, hang "controller"),
    at(149.2, recover "controller"),
    expect.moves { exactly = 1 },
    expect.never "a broken promise",
    ends "5m",
}
