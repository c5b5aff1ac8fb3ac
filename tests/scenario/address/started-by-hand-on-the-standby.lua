-- An operator starts the service and its address on the standby. Baton stops the unexpected instance within seconds.
return scenario "started by hand on the standby" {
    at(60, bring_up("server02", "service"), bring_up("server02", "address")),
    expect.serves("server01", { from = 75, to = 200 }),
    expect.active("server01", { from = 20, to = 200 }),
    expect.logged("runs an unexpected instance", { from = 60, to = 70 }),
    expect.outage { from = 75, to = 200, at_most = 0 },
    expect.never "a move",
    ends(200),
}
