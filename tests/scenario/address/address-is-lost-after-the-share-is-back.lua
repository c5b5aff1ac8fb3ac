-- The two-minute grace period after a file server outage does not delay a repair that stops nothing.
return scenario "the address is lost after the share is back" {
    at(60,  lose_share()),
    at(200, restore_share()),
    at(240, bring_down("server01", "address")),
    expect.outage { from = 230, to = 400, at_most = 15 },
    expect.never "a move",
    ends(400),
}
