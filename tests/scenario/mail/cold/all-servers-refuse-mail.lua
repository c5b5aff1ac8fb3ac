return scenario "a refusal by all servers tries the standby once, and restarts nothing" {
    at(60, refuse_mail("server01", "postfix"), refuse_mail("server02", "postfix")),
    expect.owner("server02", { from = 80, to = 2400 }),
    expect.degraded("server02", { from = 400, to = 2400 }),
    expect.not_logged "restart in place",
    at(2400, recover_service "server01", recover_service "server02"),
    expect.serves("server01", { from = 2400, by = 2450 }),
    expect.moves { at_most = 2 },
    expect.never "a broken promise",
    ends(2500),
}
