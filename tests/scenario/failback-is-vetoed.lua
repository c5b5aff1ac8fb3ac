-- A hook vetoes the failback for a long time. Baton retries periodically, and fails back when the veto ends.
return scenario "a failback is vetoed" {
    set { restarts = 0, failback_after = 60 },
    at(50,  veto()),
    at(60,  crash_service "server01"),
    at(900, no_veto()),
    expect.serves("server02", { from = 80, to = 899 }),
    expect.outage { from = 80, to = 899, at_most = 0 },
    expect.active("server01", { by = 1000 }),
    expect.moves { exactly = 2 },
    ends(1020),
}
