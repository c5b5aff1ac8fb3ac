-- What is not seen after a pause may have been started by hand. That the old active node is silent says nothing of it.
return scenario "moved by hand in a pause, and nobody is seen at its end" {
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
