-- The controller's wall clock is set one hour ahead, then two hours back. Timers use the monotonic clock, and the
-- servers must not count as unhealthy because the controller's clock is wrong.
return scenario "the controller's clock jumps" {
    at(60,  jump_clock("controller", 3600)),
    at(300, jump_clock("controller", -7200)),
    expect.active("server01", { from = 20, to = 700 }),
    expect.standby("server02", { from = 30, to = 700 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    expect.never "a block",
    ends(700),
}
