return scenario "a start by hand gets the doubled timeout of the outage" {
    at(60, lose_backend("server01", "postfix")),
    at(60, lose_backend("server02", "postfix")),
    at(170, maintenance "server01"),
    at(1430, crash_service("server02", "dovecot")),
    at(1450, recover_service("server02", "dovecot")),
    at(1510, restore_backend("server02", "postfix")),
    expect.never "a broken promise",
    ends(2200),
}
