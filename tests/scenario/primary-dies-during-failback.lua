-- The primary crashes as it is granted ownership in a failback. The standby must take the service again.
return scenario "the primary dies during the failback" {
    set { fence = "hook", failback_after = 60 },
    at(60,  crash "server01"),
    at(200, recover "server01"),
    at(step("grant", { on = "server01" }), crash "server01"),
    expect.serves("server02", { from = 95, to = 255 }),
    expect.serves("server02", { by = 400 }),
    expect.serves "server02",
    expect.outage { from = 200, to = 480, at_most = 90 },
    ends(480),
}
