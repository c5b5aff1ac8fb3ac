return scenario "a slow start is waited for" {
    at(3, slow_start("server02", 6), failover()),
    expect.serves("server02", { at = 12 }),
    ends(12),
}
