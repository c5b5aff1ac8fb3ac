-- A server in maintenance is switched off, and the other node's batond is restarted. That batond must still send the
-- reminder, and must apply the end time of a later maintenance.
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
    expect.logged("server02: the node's maintenance has reached its planned end time", { from = 349, to = 351 }),
    expect.standby("server02", { from = 480, to = 500 }),
    expect.never "a move",
    ends(500),
}
