-- The standby ran the service, could not be stopped, and is now unreachable. The journal must not record it as clear.
return scenario "an unexpected instance is remembered across a restart" {
    at(59, action_fails("address.delete", { on = "server02" })),
    at(60, bring_up("server02", "address")),
    at(80, cut("controller", "server02")),
    at(90, kill_daemon { restart = 10 }),
    at(92, bring_down("server01", "address")),
    expect.not_logged("address on server01 is up", { from = 93 }),
    expect.blocked("unconfirmed", { by = 160 }),
    ends(200),
}
