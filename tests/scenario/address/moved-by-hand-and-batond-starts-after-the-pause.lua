-- The journal records the standby as clear, but an operator may have started the service there during the pause.
return scenario "moved by hand in a pause, and batond starts again after it" {
    at(60, pause()),
    at(72, cut("controller", "server02")),
    at(74, bring_down("server01", "address")),
    at(76, bring_up("server02", "address")),
    at(100, resume()),
    at(120, kill_daemon { restart = 3 }),
    expect.never "two nodes serve",
    expect.not_logged("address on server01 is up", { from = 80 }),
    expect.blocked("unconfirmed", { by = 200 }),
    ends(300),
}
