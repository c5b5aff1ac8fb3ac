-- The active node reboots before its probes reach their failure threshold, and the service is down afterwards. It must
-- be started again, on either node, without an operator.
return scenario "the primary reboots quickly" {
    set { fence = "none", failback = false },
    at(60, crash "server01"),
    at(63, recover "server01"),
    expect.outage { at_most = 45 },
    expect.outage { from = 110, to = 200, at_most = 0 },
    expect.moves { at_most = 1 },
    expect.blocked("none", { at = 110 }),
    ends(200),
}
