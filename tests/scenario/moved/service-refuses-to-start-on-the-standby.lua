-- The service crashes on the primary and can't start on the standby. The failover fails, and the service is started on
-- the primary again.
return scenario "the service refuses to start on the standby" {
    set { restarts = 0, failback = false },
    at(50, refuse_start "server02"),
    at(60, crash_service "server01"),
    expect.serves("server01", { by = 240 }),
    expect.serves "server01",
    ends(300),
}
