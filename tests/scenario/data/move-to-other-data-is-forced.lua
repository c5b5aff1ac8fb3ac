return scenario "a person forces the move to other data, and no failback undoes it" {
    at(60, replace_share "server02"),
    at(90, failover { to = "server02", force = true, reason = "the new volume" }),
    expect.serves("server02", { from = 110 }),
    ends "15m",
}
