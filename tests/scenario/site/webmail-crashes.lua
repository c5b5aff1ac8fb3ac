-- An optional resource is restarted alone. Its alarm ends once it has worked for a minute.
return scenario "PHP-FPM crashes" {
    at(60, crash_service("server01", "php-fpm.service")),
    expect.logged({ "the optional resource php-fpm.service has failed", "systemctl start php-fpm" }, { by = 65 }),
    expect.logged("the optional resource php-fpm.service works again", { from = 120, to = 130 }),
    expect.not_logged "systemctl stop",
    expect.never "a move",
    expect.outage { at_most = 0 },
    ends(200),
}
