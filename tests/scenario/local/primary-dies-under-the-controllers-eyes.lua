-- The controller runs on the standby, and fails over to its own machine.
return scenario "the primary dies, and the controller's own machine takes over" {
    set { fence = "hook", failback_after = 60 },
    at(60,  crash "server01"),
    at(300, recover "server01"),
    expect.serves("server02", { from = 95, to = 350 }),
    expect.active("server01", { by = 420 }),
    expect.moves { exactly = 2 },
    ends(480),
}
