-- Each request takes 0.05 s here, and is time in which nobody serves. Between the stop of the service and its start
-- there are nine: the proof of each step, the address, the sync of the share, and the last status of the old node.
return scenario "a planned move needs few requests" {
    at(30.5, failover { to = "server02" }),
    expect.active("server02", { by = 32 }),
    expect.outage { at_most = 0.47 },
    ends(40),
}
