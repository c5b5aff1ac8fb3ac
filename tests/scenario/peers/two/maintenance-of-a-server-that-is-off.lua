-- A server in maintenance is switched off, and the other Baton is restarted. That one still knows of the maintenance:
-- it reminds people, and it keeps the end of the next one.
return scenario "maintenance of a server that is off" {
    at(30,  maintenance("server02", { at = "server02", reason = "new disks" })),
    at(40,  crash "server02"),
    at(70,  kill_daemon("server01", { restart = 1 })),
    at(100, jump_clock("server01", 4 * 3600)),
    at(170, jump_clock("server01", -4 * 3600)),
    at(180, recover "server02"),
    at(250, maintenance("server02", { at = "server02", ends = 350 })),
    at(260, crash "server02"),
    at(400, recover "server02"),
    expect.logged("server02 is still in maintenance after 4 h", { from = 100, to = 165 }),
    expect.logged("server02: end of maintenance as planned", { from = 349, to = 351 }),
    expect.standby("server02", { from = 480, to = 500 }),
    expect.never "a move",
    ends(500),
}
