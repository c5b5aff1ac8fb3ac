-- nginx is left alone while PHP-FPM is down, and delays none of its starts.
return scenario "PHP-FPM does not start for a while" {
    at(10, refuse_start("server01", "php-fpm.service")),
    at(10, need_service("server01", "nginx.service", "php-fpm.service")),
    at(60, crash_service("server01", "php-fpm.service")),
    at(100, allow_start_stop("server01", "php-fpm.service")),
    expect.not_logged "systemctl stop nginx",
    expect.logged("the optional resource php-fpm.service works again", { by = 210 }),
    ends(240),
}
