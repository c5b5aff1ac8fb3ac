-- The fence reports success and does nothing. This is harmless for a crashed server, which rejoins as a standby.
return scenario "the fence of a dead server wrongly reports success" {
    set { fence = "hook", failback = false },
    at(50,  fence_lies()),
    at(60,  crash "server01"),
    at(300, recover "server01"),
    expect.serves("server02", { from = 95, to = 400 }),
    expect.standby("server01", { by = 340 }),
    expect.moves { exactly = 1 },
    ends(400),
}
