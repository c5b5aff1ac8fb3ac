-- The services that need the database recover by themselves, so only the database is restarted.
return scenario "MariaDB crashes" {
    at(10, need_service("server01", "dovecot", "mariadb.service")),
    at(10, need_service("server01", "postfix", "mariadb.service")),
    at(10, need_service("server01", "nginx.service", "mariadb.service")),
    at(60, crash_service("server01", "mariadb.service")),
    expect.logged { "systemctl start mariadb", "systemctl stop php-fpm", "systemctl start php-fpm" }, -- no probe
    expect.not_logged "systemctl stop rspamd",
    expect.not_logged "systemctl stop nginx",
    expect.not_logged "the optional resource",
    expect.not_logged "systemctl stop postfix",
    expect.not_logged "systemctl stop dovecot",
    expect.not_logged "ip address del",
    expect.never "a move",
    expect.outage { at_most = 3 },
    ends(200),
}
