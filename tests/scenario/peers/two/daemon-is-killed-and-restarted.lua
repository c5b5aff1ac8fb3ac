-- batond gets SIGKILL on the active node, and restarts within the lease time. It adopts the group's existing lease, and
-- the service is not affected.
return scenario "the active node's batond is killed and restarted" {
    at(60,  kill_daemon("server01", { restart = 2 })),
    at(120, kill_daemon("server01", { restart = 2, records = "lost" })),
    at(150, kill_daemon("server02", { restart = 20 })),
    expect.active("server01", { from = 75, to = 119 }),
    expect.active("server01", { from = 135, to = 220 }),
    expect.owner("server01", { from = 20, to = 220 }),
    expect.serves("server01", { from = 20, to = 220 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    ends(220),
}
