-- Each request adds 0.05 s to the outage. Ten lie between the stop of the service and its start: the status check
-- after each step, the address, the sync of the share, the last status of the old node, and the new node's share.
return scenario "a planned move needs few requests" {
    at(30.5, failover { to = "server02" }),
    expect.active("server02", { by = 32 }),
    expect.outage { at_most = 0.52 },
    ends(40),
}
