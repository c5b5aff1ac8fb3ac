-- A standby on which an optional resource is missing or fails takes over all the same.
return scenario "the webmail does not start on the standby" {
    set { failback = false },
    at(20, uninstall_service("server02", "php-fpm.service")),
    at(20, refuse_start("server02", "nginx.service")),
    expect.standby("server02", { at = 59 }),
    at(60, failover()),
    expect.active("server02", { from = 65, to = 300 }),
    expect.logged "the optional resource php-fpm.service has failed",
    expect.logged "the optional resource nginx.service has failed",
    expect.never "a failed move",
    expect.moves { exactly = 1 },
    ends(300),
}
