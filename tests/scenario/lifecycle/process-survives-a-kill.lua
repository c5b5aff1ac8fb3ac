-- Without a fence nothing starts elsewhere. The stop is retried, and succeeds when the process can be killed.
return scenario "a process survives a stop and a kill" {
    set { failback = false, fence = "none" },
    at(50, survive_kill "server01"),
    at(60, failover { to = "server02" }),
    at(900, allow_start_stop "server01"),
    expect.not_logged("server02 is granted", { to = 900 }),
    expect.outage { at_most = 0, from = 1400 },
    expect.never "two nodes serve",
    ends(1500),
}
