-- A monthly drill moves the service to the standby and back. Each outage is that of a planned move.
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
