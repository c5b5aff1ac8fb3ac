-- The node that serves when the peers first start is adopted unchanged.
return scenario "the standby serves before batond first starts" {
    running { "server02" },
    expect.owner("server02", { from = 10, to = 30 }),
    expect.never "a command",
    ends(30),
}
