-- The active node crashes while a failback stops it. The preferred node is healthy, and must end up serving.
return scenario "the standby dies during the failback" {
    set { fence = "hook", failback_after = 60 },
    at(60,  crash "server01"),
    at(200, recover "server01"),
    at(step("status", { on = "server02" }), crash "server02"),
    expect.serves("server01", { by = 400 }),
    expect.serves "server01",
    ends(480),
}
