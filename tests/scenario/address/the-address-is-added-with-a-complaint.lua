-- The status check decides, not the exit code. Otherwise the service would move back and forth for ever.
return scenario "the address is added, and the command reports a failure" {
    at(29, action_denies "address.add"),
    at(30, failover { to = "server02" }),
    expect.active("server02", { from = 40, to = 60 }),
    expect.never "a failed move",
    ends(60),
}
