-- The service moves away when the maintenance of the primary begins. It does not return when the primary is healthy
-- again, nor when the service crashes on the other server, but only after the maintenance has ended.
return scenario "a server in maintenance" {
    set { failback_after = 60 },
    at(60,  maintenance("server01", { reason = "new disks" })),
    at(120, crash "server01"),
    at(200, recover "server01"),
    at(400, crash_service "server02"),
    at(600, end_maintenance "server01"),
    expect.active("server02", { from = 80, to = 399 }),
    expect.serves("server02", { from = 430, to = 599 }),
    expect.degraded("server01", { from = 80, to = 599 }),
    expect.active("server01", { by = 720 }),
    expect.moves { exactly = 2 },
    ends(760),
}
