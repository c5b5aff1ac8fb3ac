-- A process that may be the optional resource keeps only that resource from starting.
return scenario "the standby has an unknown listener on port 443" {
    set { failback = false },
    at(50, blind_status("server02", "nginx.service")),
    at(60, bring_up("server02", "nginx.service")),
    at(200, crash "server01"),
    expect.serves("server02", { by = 220 }),
    expect.logged("systemctl start php-fpm", { from = 200 }),
    expect.not_logged "systemctl start nginx",
    ends(300),
}
