-- The standby crashes while the primary is healthy. Clients must not be affected, and the standby is not fenced,
-- because it does not run the service.
return scenario "the standby dies" {
    set { fence = "hook" },
    at(60,  crash "server02"),
    at(400, recover "server02"),
    expect.active("server01", { from = 20, to = 500 }),
    expect.degraded("server02", { by = 100 }),
    expect.standby("server02", { by = 440 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    expect.never "a fence",
    expect.never "a block",
    ends(500),
}
