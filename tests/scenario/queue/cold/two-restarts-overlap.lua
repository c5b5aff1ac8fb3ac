return scenario "a second restart by hand gets its own start timeout" {
    at(30, slow_start("server01", 675, "dovecot"), slow_start("server01", 3000, "postfix")),
    at(60, restart_service("server01", 9, "dovecot")),
    at(250, restart_service("server01", 71, "postfix")),
    expect.serves("server02", { by = 570 }),
    expect.never "a broken promise",
    ends(600),
}
