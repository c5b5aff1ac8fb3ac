-- The standby was started by hand during a move, and became unreachable before it could be stopped.
return scenario "a node that was seen serving is remembered across a restart" {
    at(10, action_slow("service:licences.service.stop", 15, { on = "server01", times = 1 })),
    at(20, failover()),
    at(22, bring_up("server02", "service")),
    at(28, cut("controller", "server02")),
    at(40, kill_daemon { restart = 2 }),
    expect.not_logged("server01: systemctl start licences.service", { from = 40 }),
    expect.blocked("unconfirmed", { by = 90 }),
    ends(120),
}
