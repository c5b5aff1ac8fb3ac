return scenario "arming does not load a standby with the stop list that it already has" {
    at(30, action_fails("shutdown.prepare", { on = "server02" })),
    at(60, failover { to = "server02" }),
    expect.not_logged "NOT armed",
    ends(120),
}
