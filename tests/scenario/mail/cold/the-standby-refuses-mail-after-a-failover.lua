return scenario "a failover is not done while the new node refuses all mail" {
    at(30, refuse_mail("server02", "postfix")),
    at(60, crash "server01"),
    at(70, confirm_stopped "server01"),
    expect.failing_over("server02", { from = 71, to = 200 }),
    expect.not_logged("FailingOver → Active", { to = 200 }),
    at(200, recover_service "server02"),
    expect.active("server02", { from = 210, to = 300 }),
    expect.never "a broken promise",
    ends(300),
}
