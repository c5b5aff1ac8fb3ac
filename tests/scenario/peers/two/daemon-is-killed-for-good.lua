-- batond is killed on the active node, and not restarted in time. The guardian stops the service before the lease
-- expires, and the other node takes over. The old node later rejoins as a standby.
return scenario "the active node's batond is killed and stays down" {
    set { failback = false },
    at(60,  kill_daemon "server01"),
    at(200, start_daemon "server01"),
    expect.serves("server02", { from = 90, to = 260 }),
    expect.active("server02", { from = 90, to = 260 }),
    expect.standby("server01", { from = 230, to = 260 }),
    expect.outage { at_most = 20 },
    expect.moves { exactly = 1 },
    expect.never "two nodes serve",
    ends(260),
}
