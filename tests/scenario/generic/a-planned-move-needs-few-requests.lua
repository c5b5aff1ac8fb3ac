-- Each request adds 0.05 s to the outage. Nine lie between the stop of the service and its start: the status check
-- after each step, the address, the sync of the share, and the last status of the old node.
return scenario "a planned move needs few requests" {
    at(30.5, failover { to = "server02" }),
    expect.active("server02", { by = 32 }),
    expect.outage { at_most = 0.47 },
    ends(40),
}
