-- The page of an optional resource restarts it, and nothing else.
return scenario "nginx hangs" {
    at(60, hang_service("server01", "nginx.service")),
    expect.logged({ "systemctl stop nginx", "systemctl start nginx" }, { by = 120 }),
    expect.not_logged "systemctl stop postfix",
    expect.not_logged "systemctl stop dovecot",
    expect.not_logged "ip address del",
    expect.never "a move",
    expect.outage { at_most = 0 },
    ends(300),
}
