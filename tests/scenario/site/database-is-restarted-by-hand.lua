-- The unit is active at once, but answers only after 40 s. Its probes are rare; Baton waits all the same.
return scenario "MariaDB is restarted by hand" {
    at(10, need_service("server01", "postfix", "mariadb.service")),
    at(60, restart_service("server01", 40, "mariadb.service")),
    expect.not_logged "systemctl stop",
    expect.serves("server01", { by = 105 }),
    ends(200),
}
