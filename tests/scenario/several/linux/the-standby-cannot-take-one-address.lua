-- A start that adds only some addresses has failed. It is undone, and the old active node serves again.
return scenario "the standby can't take one address" {
    set { failback = false },
    at(50, action_fails("address:fd00::100.add", { on = "server02" })),
    at(60, failover { to = "server02", reason = "kernel update" }),
    expect.serves("server01", { from = 120, to = 200 }),
    expect.active("server01", { from = 120, to = 200 }),
    expect.outage { at_most = 30 },
    ends(200),
}
