-- batond is killed while it adds the address on the new active node. The move continues after the restart.
return scenario "the daemon is killed as it starts" {
    set { restarts = 0, failback = false },
    at(60, crash_service "server01"),
    at(step("start 10.9.0.100", { on = "server02" }), kill_daemon { restart = 5 }),
    expect.serves("server02", { from = 120, to = 240 }),
    expect.active("server02", { at = 240 }),
    expect.outage { at_most = 60 },
    expect.moves { at_most = 1 },
    ends(240),
}
