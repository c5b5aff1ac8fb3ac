-- server01 was off during the move, so its fencing token fits the backup, in which server02 is stopped.
return scenario "a backup predates a move, and only the old active node answers" {
    at(30, kill_daemon { restart = 1, journal = "saved" }),
    at(60, crash "server01"),
    at(90, confirm_stopped("server01", { reason = "unplugged" })),
    at(150, kill_daemon { restart = 60, journal = "restored" }),
    at(151, recover "server01", cut("controller", "server02"), cut("server01", "server02")),
    at(300, kill_daemon { restart = 1 }),
    at(400, restore_link("controller", "server02"), restore_link("server01", "server02")),
    at(450, resume()),
    expect.serves("server02", { from = 120, to = 500 }),
    expect.blocked("unconfirmed", { from = 260, to = 299 }),
    expect.blocked("epoch", { from = 430, to = 449 }),
    expect.active("server02", { from = 470, to = 500 }),
    ends(500),
}
