-- The standby crashes as it takes over from a dead primary. The first node to boot must serve without an operator.
return scenario "the standby dies during the failover" {
    set { fence = "hook", failback = false },
    at(60,  crash "server01"),
    at(step("grant", { on = "server02" }), crash "server02"),
    at(300, recover "server02"),
    expect.serves("server02", { by = 400 }),
    expect.serves "server02",
    ends(460),
}
