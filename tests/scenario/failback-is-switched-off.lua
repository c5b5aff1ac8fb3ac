-- With failback = false the service does not move back, although the old primary is healthy for half an hour.
return scenario "the failback is switched off" {
    set { fence = "hook", failback = false },
    at(60,  crash "server01"),
    at(200, recover "server01"),
    expect.active("server02", { from = 95, to = 1800 }),
    expect.standby("server01", { from = 240, to = 1800 }),
    expect.moves { exactly = 1 },
    expect.never "a failback",
    ends(1800),
}
