-- The target's batond is being restarted. The active node serves until the new batond has agreed.
return scenario "the target agrees after its restart" {
    at(60, kill_daemon("server02", { restart = 3 })),
    at(61, failover { at = "server01" }),
    expect.serves("server01", { from = 20, to = 63 }),
    expect.serves("server02", { from = 66, to = 100 }),
    expect.outage { at_most = 1 },
    ends(100),
}
