-- The start of an optional resource delays no failover.
return scenario "the server dies while nginx starts" {
    set { failback = false },
    at(50, slow_start("server01", 3000, "nginx.service")),
    at(60, crash_service("server01", "nginx.service")),
    at(70, crash "server01"),
    expect.serves("server02", { by = 90 }),
    ends(200),
}
