-- The standby ran the service and could not be stopped. Now it is silent: the record must not call it out.
return scenario "a rogue is not forgotten by a restart" {
    at(59, action_fails("address.delete", { on = "server02" })),
    at(60, bring_up("server02", "address")),
    at(80, cut("controller", "server02")),
    at(90, kill_daemon { restart = 10 }),
    at(92, bring_down("server01", "address")),
    expect.not_logged("address on server01 is up", { from = 93 }),
    expect.blocked("unconfirmed", { by = 160 }),
    ends(200),
}
