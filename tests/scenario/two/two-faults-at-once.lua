-- The standby loses the share, and a minute later the primary's service fails permanently. The standby takes over
-- automatically when its share is back.
return scenario "two faults at once" {
    set { restarts = 0, failback = false },
    at(60,  lose_share "server02"),
    at(120, crash_service "server01", refuse_start "server01"),
    at(300, restore_share "server02"),
    expect.degraded("server02", { by = 110 }),
    expect.owner("server01", { from = 20, to = 299 }),
    expect.serves("server02", { by = 360 }),
    expect.serves "server02",
    expect.moves { exactly = 1 },
    ends(420),
}
