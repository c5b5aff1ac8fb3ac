return scenario "the standby refuses mail that the active node accepts" {
    at(60, refuse_mail("server02", "postfix")),
    expect.degraded("server02", { by = 100 }),
    expect.never "a move",
    at(200, recover_service "server02"),
    expect.standby("server02", { from = 230, to = 300 }),
    ends(300),
}
