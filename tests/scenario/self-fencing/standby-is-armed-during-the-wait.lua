return scenario "a slow start of the standby's watcher does not lengthen the outage" {
    at(50, action_slow("watcher.arm", 8)),
    at(60.01, crash "server01"),
    expect.serves("server02", { by = 95 }),
}
