return scenario "the address moves to a standby whose Postfix was restarted, while Dovecot fails unseen" {
    at(70, break_service("server01", "dovecot")),
    at(70, break_service("server02", "dovecot")),
    at(190, lose_daemon("server01", "postfix")),
    at(306, lose_daemon("server01", "postfix")),
    at(306.1, lose_daemon("server02", "postfix")),
    expect.never "a broken promise",
    ends(328.971),
}
