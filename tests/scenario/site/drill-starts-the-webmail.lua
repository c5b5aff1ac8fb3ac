-- A drill starts the optional resources on the standby too.
return scenario "a drill of the site" {
    at(50, slow_start("server02", 8, "php-fpm.service")),
    at(60, drill()),
    expect.logged { "systemctl start postfix", "systemctl start nginx", "systemctl stop nginx",
        "systemctl start nginx" },
    expect.not_logged "the optional resource",
    expect.serves "server01",
    ends(300),
}
