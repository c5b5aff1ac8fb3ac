-- Whoever serves when the first Batons come is taken up as it is.
return scenario "the standby serves before the first Baton" {
    running { "server02" },
    expect.owner("server02", { from = 10, to = 30 }),
    expect.never "a command",
    ends(30),
}
