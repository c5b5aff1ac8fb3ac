-- Row 24 of the decision table: the active node has lost its address, and a node that can't take over has it.
return scenario "the address is moved by hand to a node in maintenance" {
    at(50, maintenance "server02"),
    at(55, action_fails("address.delete", { on = "server02" })),
    at(60, bring_up("server02", "address")),
    at(80, bring_down("server01", "address")),
    at(100, action_works("address.delete", { on = "server02" })),
    expect.row(24, { from = 80, by = 200 }),
    expect.serves("server01", { from = 250 }),
    expect.never "a move",
    ends(300),
}
