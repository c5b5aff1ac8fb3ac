-- An operator moves the service to a server that is not healthy, and it stays there.
return scenario "forced to an unhealthy server" {
    at(20, lose_share "server02"),
    at(60, failover { to = "server02", force = true, reason = "the other one is to be opened" }),
    expect.serves("server02", { from = 62, to = 120 }),
    ends(120),
}
