-- The old primary dies while the standby is tried. The service stays on the standby, and nobody insists.
return scenario "a drill whose way back is not clear" {
    set { failback = false },
    at(60, drill()),
    at(62, crash "server01"),
    expect.active("server02", { from = 75 }),
    expect.outage { at_most = 5 },
    expect.moves { exactly = 1 },
    expect.never "a block",
    ends(400),
}
