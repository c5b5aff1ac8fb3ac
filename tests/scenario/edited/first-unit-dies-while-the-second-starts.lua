-- Each start succeeds, but the resources never all run at once. The move must end, so that another node is tried.
return scenario "the first unit crashes while the second one starts" {
    at(30, crash_loop("server02", "data"), slow_start("server02", 5, "db")),
    at(60, failover()),
    expect.serves("server01", { from = 150, to = 200 }),
    ends(200),
}
