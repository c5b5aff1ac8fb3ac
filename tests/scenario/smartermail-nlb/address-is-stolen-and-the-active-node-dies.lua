-- The monitor may be the only one that another machine misleads. A dead active node is replaced all the same.
return scenario "the address is stolen, and the active node dies" {
    set { fence = "hook" },
    at(60,  steal_address()),
    at(100, crash "server01"),
    expect.owner("server02", { by = 130 }),
    ends(140),
}
