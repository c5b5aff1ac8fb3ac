return scenario "arming sends the stop list to a target that has booted between two status checks" {
    at(30, action_fails("shutdown.prepare", { on = "server02" })),
    at(58.2, crash "server02"),
    at(61.2, recover "server02"),
    at(61.3, failover { to = "server02" }),
    expect.logged "NOT armed",
    ends(120),
}
