-- A wrong clock only warns: the standby can still take over.
return scenario "the standby's clock is 3 s off" {
    set { failback = false },
    at(10, jump_clock("server02", 3)),
    expect.standby("server02", { from = 60, to = 300 }),
    at(300, failover { to = "server02", reason = "a test" }),
    expect.serves("server02", { by = 360 }),
    ends(380),
}
