-- The policy leaves a node that is unhealthy but still serves. The batond of its first choice has just been stopped,
-- so the service goes to the second choice, without waiting for any lease.
return scenario "a failover to a node whose batond was just stopped" {
    at(60, cut("gateway", "server01")),
    at(step("prepare", { on = "server02" }), hang_daemon "server02"),
    expect.logged "failover to server02 cancelled: nothing was stopped",
    expect.active("server03", { by = 87 }), -- two probes of the gateway, 10 s apart, and 5.5 s for the answer
    expect.outage { at_most = 1 },
    ends(120),
}
