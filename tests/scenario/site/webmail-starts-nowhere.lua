-- The pauses between the tries grow, and nothing else is stopped or moved.
return scenario "nginx starts on neither server" {
    at(50, refuse_start("server01", "nginx.service")),
    at(50, refuse_start("server02", "nginx.service")),
    at(60, crash_service("server01", "nginx.service")),
    expect.logged("systemctl start nginx", { from = 61, to = 100 }),
    expect.not_logged("systemctl start nginx", { from = 400, to = 650 }),
    at(660, allow_start_stop("server01", "nginx.service")),
    expect.logged("the optional resource nginx.service works again", { from = 700 }),
    expect.not_logged "systemctl stop postfix",
    expect.not_logged "systemctl stop dovecot",
    expect.not_logged "ip address del",
    expect.never "a move",
    expect.outage { at_most = 0 },
    ends(2600),
}
