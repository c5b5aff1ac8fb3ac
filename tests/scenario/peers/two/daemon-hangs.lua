-- batond hangs on the active node, while the service runs. The guardian stops the service in time, and the other node
-- takes over. When batond resumes, it finds that it has lost the group.
return scenario "the active node's batond hangs" {
    set { failback = false },
    at(60,  hang_daemon "server01"),
    at(200, recover_daemon "server01"),
    expect.serves("server02", { from = 90, to = 260 }),
    expect.standby("server01", { from = 230, to = 260 }),
    expect.outage { at_most = 20 },
    expect.moves { exactly = 1 },
    expect.never "two nodes serve",
    ends(260),
}
