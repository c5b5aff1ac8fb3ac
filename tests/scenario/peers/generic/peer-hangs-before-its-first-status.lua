return scenario "at the very first start, a peer that hangs before its first status may run the service" {
    at(0, crash_loop "server01"),
    at(0.05, hang "server01"),
    expect.not_logged "on server02 is up",
    expect.logged "If it is off: baton failover",
}
