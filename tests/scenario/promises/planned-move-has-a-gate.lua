return scenario "an operator's move needs the readiness checks while the service works" {
    at(30, fail_check("server02", "fencing-tokens")),
    at("15m", failover()),
    at("16m", maintenance("server01", { reason = "kernel update" })),
    expect.logged "To move all the same",
    expect.serves("server01", { from = 1, to = "17m" }),
    at("17m", failover { to = "server02", force = true, reason = "it is known" }),
    expect.serves("server02", { from = "18m" }),
    ends "19m",
}
