return scenario "batond is killed during a start" {
    at(3, slow_start("server02", 8), failover()),
    at(6, kill_daemon()),
    at(7, start_daemon()),
    expect.serves("server02", { at = 18 }),
    ends(18),
}
