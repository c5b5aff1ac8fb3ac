-- SmarterMail takes minutes to stop and misses its deadline, so the planned move is cancelled. The address must be
-- restored at once, without waiting for a restart of the service to fail too.
return scenario "a stop takes longer than its deadline" {
    set { failback = false },
    at(60, action_slow("service.stop", 200, { on = "server01" })),
    at(60, failover { to = "server02", reason = "kernel update" }),
    expect.outage { at_most = 20 },
    expect.never "a fence",
    ends(600),
}
