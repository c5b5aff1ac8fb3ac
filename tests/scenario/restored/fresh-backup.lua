return scenario "a backup that is up to date interrupts nothing, and the next failover works" {
    at(30, kill_daemon { restart = 1, journal = "saved" }),
    at(40, kill_daemon { restart = 30, journal = "restored" }),
    at(120, crash_service "server01", refuse_start "server01"),
    expect.serves("server01", { from = 10, to = 119 }),
    expect.standby("server02", { from = 90, to = 119 }),
    expect.serves("server02", { from = 280, to = 300 }),
    ends(300),
}
