-- Clients wait for the failover, so an optional resource that stops slowly is killed.
return scenario "nginx stops slowly in a failover" {
    set { failback = false },
    at(50, slow_stop("server01", 100, "nginx.service")),
    at(55, refuse_start("server01", "postfix")),
    at(60, crash_service("server01", "postfix")),
    expect.serves("server02", { by = 75 }),
    ends(200),
}
