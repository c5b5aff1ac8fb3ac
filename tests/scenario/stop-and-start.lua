-- The operator restarts the service on the standby, stops it for some minutes, and starts it again.
return scenario "a restart, a stop and a start move nothing" {
    set { failback = false },
    at(60,  failover { to = "server02" }),
    at(120, restart()),
    at(200, stop { reason = "new storage" }),
    at(260, kill_daemon { restart = 2 }),
    at(400, start()),
    expect.active("server02", { from = 150, to = 199 }),
    expect.standby("server02", { from = 320, to = 399 }),
    expect.active("server02", { from = 440, to = 500 }),
    expect.never "a failover",
    expect.never "a block",
    ends(500),
}
