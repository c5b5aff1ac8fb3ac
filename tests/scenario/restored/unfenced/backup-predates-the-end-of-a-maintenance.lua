-- In the backup, server02 is stopped and in maintenance. It has become active since.
return scenario "a backup lists the unreachable active node as in maintenance" {
    at(20, maintenance("server02", { reason = "bad RAM" })),
    at(40, kill_daemon { restart = 1, journal = "saved" }),
    at(60, end_maintenance "server02"),
    at(90, failover()),
    at(130, kill_daemon { restart = 10, journal = "restored" }),
    at(131, cut("controller", "server02"), cut("server01", "server02")),
    at(180, resume()),
    expect.serves("server02", { from = 120, to = 400 }),
    expect.blocked("unconfirmed", { from = 240, to = 400 }),
    ends(400),
}
