-- The first Sunday of the month: there and back, each for as long as a planned move takes.
return scenario "a drill" {
    set { failback = false },
    at(60, drill { reason = "monthly" }),
    expect.active("server02", { from = 63, to = 63 }),
    expect.active("server01", { by = 90 }),
    expect.outage { at_most = 5 },
    expect.moves { exactly = 2 },
    expect.never "a failover",
    expect.never "a block",
    ends(120),
}
