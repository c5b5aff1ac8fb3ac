-- While the start of an optional resource hangs, a repair, a reload and a move begin at once.
return scenario "the start of nginx hangs" {
    set { failback = false },
    at(50, slow_start("server01", 3000, "nginx.service")),
    at(60, crash_service("server01", "nginx.service")),
    at(70, crash_service("server01", "postfix")),
    expect.serves("server01", { by = 75 }),
    expect.logged("systemctl start nginx", { from = 360, to = 400 }),
    at(410, reload()),
    expect.not_logged "reload when it has ended",
    at(420, failover()),
    expect.serves("server02", { by = 430 }),
    expect.outage { at_most = 5 },
    ends(480),
}
