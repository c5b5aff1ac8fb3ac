-- The primary crashes while a drill tests the standby. The service stays on the standby, and the drill ends.
return scenario "a drill can't move back" {
    set { failback = false },
    at(60, drill()),
    at(62, crash "server01"),
    expect.active("server02", { from = 75 }),
    expect.outage { at_most = 5 },
    expect.moves { exactly = 1 },
    expect.never "a block",
    ends(400),
}
