return scenario "a milter that dies on the active node moves the service to a cold standby" {
    at(60, refuse_mail("server01", "postfix")),
    expect.not_logged "restart in place",
    expect.serves("server02", { from = 60, by = 90 }),
    expect.serves("server02", { from = 90, to = 300 }),
    expect.never "a broken promise",
    ends(300),
}
