-- The operator requests a failover while one is in progress. The command is refused with that reason, because two
-- concurrent recoveries would interfere.
return scenario "an operator requests a failover during a failover" {
    set { restarts = 0, failback = false },
    at(60, crash_service "server01"),
    at(step("status", { on = "server01" }), failover { to = "server02", reason = "it is down!" }),
    expect.logged("is under way", { from = 60, to = 70 }),
    expect.serves("server02", { from = 80, to = 200 }),
    expect.moves { exactly = 1 },
    ends(200),
}
