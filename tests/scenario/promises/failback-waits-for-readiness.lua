return scenario "a failback waits for a readiness check, but a failover does not" {
    at(30, fail_check("server02", "fencing-tokens")),
    at(60, crash "server01"),
    at(100, recover "server01", pass_check("server02", "fencing-tokens"), fail_check("server01", "fencing-tokens")),
    at("20m", pass_check("server01", "fencing-tokens")),
    expect.serves("server02", { from = 80, to = "20m" }),
    expect.serves("server01", { from = "22m" }),
    expect.never "a broken promise",
    ends "23m",
}
