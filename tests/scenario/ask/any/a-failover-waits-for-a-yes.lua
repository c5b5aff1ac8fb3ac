-- The service can't be restarted. The alarm names the command that approves the failover, and nothing moves before it.
return scenario "a failover waits for approval" {
    running { "server01" },
    at(60, refuse_start "server01", crash_service "server01"),
    at(400, failover()),
    expect.logged("baton failover mail --to server02", { by = 200 }),
    expect.blocked("ask", { from = 200, to = 399 }),
    expect.standby("server02", { from = 30, to = 399 }),
    expect.serves("server02", { from = 430, to = 500 }),
    expect.blocked("none", { from = 430, to = 500 }),
    ends(500),
}
