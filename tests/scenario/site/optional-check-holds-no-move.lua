return scenario "a finding about an optional resource holds no planned move" {
    set { failback = false },
    at(0, fail_check("server02", "optional-same-software")),
    at(100, failover()),
    expect.active("server02", { from = 110, to = 150 }),
    ends(150),
}
