-- Every server answers, and refuses the mail, one a moment after the other. Each Baton hears that from the others.
return scenario "all servers take no mail" {
    at(60, break_service "server01"),
    at(62, break_service "server02"),
    at(300, recover_service "server02"),
    expect.holder("server01", { from = 20, to = 299 }),
    expect.not_said "systemctl restart -- postfix.service  (service:postfix.restart)",
    expect.active("server02", { by = 330 }),
    ends(400),
}
