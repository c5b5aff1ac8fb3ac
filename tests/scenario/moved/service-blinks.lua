-- The service is down for less than three probe intervals, and recovers by itself. Baton must take no action.
return scenario "the service is briefly down" {
    set { every = 2, timeout = 1, fall = 3 },
    at(60,  terminate_service "server01"),
    at(63,  recover_service "server01"),
    at(200, terminate_service "server01"),
    at(203, recover_service "server01"),
    expect.active("server01", { from = 20, to = 300 }),
    expect.outage { at_most = 4 },
    expect.never "a move",
    expect.never "a command",
    ends(300),
}
