-- The service crashes on the primary after each failback, and recovers within seconds each time. Flap damping lengthens
-- the failback delay with each move.
return scenario "the service flaps" {
    set { restarts = 0, failback_after = 60 },
    at(60,   crash_service "server01"),
    at(300,  crash_service "server01"),
    at(540,  crash_service "server01"),
    at(1000, crash_service "server01"),
    expect.active("server01", { at = 290 }),
    expect.active("server01", { at = 530 }),
    expect.active("server01", { at = 990 }),
    expect.active("server02", { from = 1030, to = 1230 }),
    expect.active("server01", { at = 1400 }),
    expect.never "a block",
    ends(1400),
}
