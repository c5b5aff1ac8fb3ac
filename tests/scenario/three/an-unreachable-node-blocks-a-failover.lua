-- Row 44 of the decision table: the active node is unhealthy and server02 could take over, but server03 may run the
-- service.
return scenario "an unreachable node blocks a failover" {
    set { failback = false, share_every = 5, fence = "none" },
    at(55, action_fails("address.delete", { on = "server03" })),
    at(60, bring_up("server03", "address")),
    at(80, crash "server03"),
    at(100, lose_share "server01"),
    at(300, confirm_stopped("server03", { reason = "it is off" })),
    expect.row(44, { from = 100, by = 200 }),
    expect.blocked("unconfirmed", { from = 150, to = 299 }),
    expect.owner("server01", { from = 20, to = 299 }),
    expect.serves("server02", { from = 320 }),
    ends(400),
}
