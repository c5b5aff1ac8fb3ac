-- An operator pauses during a planned move, and batond is killed and restarted. The resources that the move had stopped
-- are started again before the pause takes effect.
return scenario "paused, and restarted, in the middle of a stop" {
    at(60,   failover { reason = "update" }),
    at(60.2, pause { reason = "wait" }),
    at(60.3, kill_daemon { restart = 2, records = "kept" }),
    expect.outage { at_most = 10 },
    ends(400),
}
