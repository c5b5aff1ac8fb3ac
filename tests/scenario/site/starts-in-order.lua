-- The resources start in the order of the configuration, with the optional ones last.
return scenario "the site starts in order after a power cut" {
    set { failback = false },
    at(60, crash "server01"),
    expect.logged { "ip address add", "systemctl start mariadb", "systemctl start redis", "systemctl start rspamd",
        "systemctl start dovecot", "systemctl start postfix", "failover to server02 done", "systemctl start php-fpm",
        "systemctl start nginx" },
    expect.not_logged "the optional resource",
    expect.serves "server02",
    ends(200),
}
