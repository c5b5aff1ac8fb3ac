return scenario "a start takes longer than its timeout" {
    set { start_attempts = 1 },
    at(3, slow_start("server02", 600), failover()),
    expect.serves("server01", { at = 22 }),
    ends(22),
}
