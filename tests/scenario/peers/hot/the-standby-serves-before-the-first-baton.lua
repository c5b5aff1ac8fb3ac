-- Whoever serves when the first Batons come is taken up as it is.
return scenario "the standby serves before the first Baton" {
    serving { "server02" },
    expect.holder("server02", { from = 10, to = 30 }),
    expect.never "a command",
    ends(30),
}
