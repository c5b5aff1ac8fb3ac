-- With tripwire = false, a service that is down for less than three probe intervals causes no action. This suits sites
-- that often restart the mail service by hand.
return scenario "the service is briefly down" {
    set { every = 2, timeout = 1, fall = 3, tripwire = false },
    at(60,  terminate_service "server01"),
    at(63,  recover_service "server01"),
    expect.active("server01", { from = 20, to = 300 }),
    expect.outage { at_most = 4 },
    expect.never "a move",
    expect.never "a command",
    ends(300),
}
