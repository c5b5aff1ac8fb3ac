-- A hook vetoes planned moves when the primary crashes. The veto does not apply to a failover.
return scenario "a veto does not stop a failover" {
    set { fence = "hook", failback = false },
    at(50, veto()),
    at(60, crash "server01"),
    expect.serves("server02", { from = 95, to = 200 }),
    expect.moves { exactly = 1 },
    ends(200),
}
