-- A node that is unreachable after a pause may have been started by hand, even if the old active node is unreachable
-- too.
return scenario "moved by hand in a pause, and no node is reachable at its end" {
    at(60, pause()),
    at(70, bring_down("server01", "address")),
    at(72, cut("controller", "server02")),
    at(74, bring_up("server02", "address")),
    at(80, cut("controller", "server01")),
    at(100, resume()),
    at(140, restore_link("controller", "server01")),
    expect.never "two nodes serve",
    expect.not_logged("address on server01 is up", { from = 80 }),
    expect.blocked("unconfirmed", { by = 200 }),
    ends(300),
}
