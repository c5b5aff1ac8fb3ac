-- The active node still serves at the other addresses. The lost one is added again, and nothing is restarted.
return scenario "one address is lost" {
    at(60,  bring_down("server01", "address:fd00::100")),
    at(120, bring_down("server01", "address:10.9.0.100")),
    expect.serves("server01", { from = 20, to = 200 }),
    expect.logged("the address is lost: fd00::100 is stopped", { by = 70 }),
    expect.active("server01", { from = 150, to = 200 }),
    expect.outage { at_most = 15 },
    expect.never "a move",
    expect.not_logged "restart in place",
    ends(200),
}
