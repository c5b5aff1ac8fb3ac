-- batond is killed while it checks that the old primary has stopped. The restarted daemon begins the move again.
return scenario "the daemon is killed before the grant" {
    set { restarts = 0, failback = false },
    at(60, crash_service "server01"),
    at(step("status", { on = "server01" }), kill_daemon { restart = 5 }),
    expect.outage { from = 130, to = 240, at_most = 0 },
    expect.outage { at_most = 60 },
    expect.moves { at_most = 1 },
    expect.blocked("none", { from = 130, to = 240 }),
    ends(240),
}
