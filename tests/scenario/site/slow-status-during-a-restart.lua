-- Somebody restarts Dovecot, so Postfix refuses mail. A status check that fails meanwhile does not end the wait.
return scenario "a status check fails during a restart by hand" {
    at(10, need_service("server01", "postfix", "dovecot")),
    at(60, restart_service("server01", 12, "dovecot")),
    at(65, refuse_login "server01"),
    at(71, recover "server01"),
    expect.standby("server02", { from = 60, to = 200 }),
    expect.serves("server01", { by = 75 }),
    ends(200),
}
