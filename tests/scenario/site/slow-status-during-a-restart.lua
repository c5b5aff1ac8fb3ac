-- Somebody restarts the database, so Postfix refuses mail. A status check that times out meanwhile does not end the wait.
return scenario "a status check times out during a restart by hand" {
    at(10, need_service("server01", "postfix", "mariadb.service")),
    at(60, restart_service("server01", 40, "mariadb.service")),
    at(80, hang_status("server01", "rspamd.service")),
    at(90, recover_service("server01", "rspamd.service")),
    expect.logged "status yes → unsure",
    expect.never "a move",
    expect.never "a fence",
    expect.serves("server01", { by = 105 }),
    ends(200),
}
