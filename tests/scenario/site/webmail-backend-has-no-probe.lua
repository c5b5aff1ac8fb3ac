-- A restart of nginx does not cure its page, so the next one includes PHP-FPM.
return scenario "PHP-FPM loses its database connection" {
    at(10, connect_once("server01", "php-fpm.service", "mariadb.service")),
    at(10, need_service("server01", "nginx.service", "php-fpm.service")),
    at(60, restart_service("server01", 1, "mariadb.service")),
    expect.logged { "systemctl stop nginx", "systemctl stop php-fpm", "nginx.service works again" },
    ends(600),
}
