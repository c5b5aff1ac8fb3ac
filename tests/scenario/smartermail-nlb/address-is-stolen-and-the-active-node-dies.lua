-- The address conflict may affect only the controller, so it must not prevent a failover from a dead active node.
return scenario "the address is stolen, and the active node dies" {
    set { fence = "hook" },
    at(60,  steal_address()),
    at(100, crash "server01"),
    expect.owner("server02", { by = 130 }),
    ends(140),
}
