-- One address on the standby counts as an unexpected instance. It is removed, and the active node announces it again.
return scenario "somebody adds one address on the standby" {
    at(60, bring_up("server02", "address:fd00::100")),
    expect.logged("address:fd00::100 on server02 is down", { by = 75 }),
    expect.active("server01", { from = 90, to = 200 }),
    expect.outage { at_most = 15 },
    expect.never "a move",
    ends(200),
}
