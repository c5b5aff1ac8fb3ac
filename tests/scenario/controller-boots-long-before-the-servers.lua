-- After a power cut the controller boots in seconds, and the servers need minutes. The service must come back without
-- an operator.
return scenario "the controller boots long before the servers" {
    set { fence = "none" },
    at(60,  kill_daemon {}, crash "server01", crash "server02"),
    at(300, start_daemon()),
    at(420, recover "server02"),
    at(480, recover "server01"),
    expect.outage { from = 560, to = 700, at_most = 0 },
    expect.blocked("none", { at = 700 }),
    expect.moves { at_most = 1 },
    ends(700),
}
