-- The primary crashes while the group is still paused by mistake. Baton logs the failure and waits. The service returns
-- as soon as the group is resumed.
return scenario "the primary dies in a forgotten pause" {
    set { fence = "hook", failback = false },
    at(50,   pause { reason = "patch day" }),
    at(1000, crash "server01"),
    at(2000, resume()),
    expect.degraded("server01", { from = 1020, to = 1999 }),
    expect.serves("nobody", { from = 1001, to = 1999 }),
    expect.serves("server02", { by = 2060 }),
    expect.serves "server02",
    ends(2100),
}
