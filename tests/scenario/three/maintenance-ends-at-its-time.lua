-- The work takes longer than planned, so the end is put off. A restart of the daemon keeps the new end.
return scenario "a maintenance ends at its time" {
    at(30,  maintenance("server02", { reason = "new disks", ends = 20 })),
    at(60,  maintenance("server02", { reason = "new disks", ends = 200 })),
    at(100, maintenance("server02", { ends = 300 })),
    at(150, kill_daemon { restart = 5 }),
    at(400, maintenance("server02", { reason = "more disks" })),
    expect.logged("refused: the maintenance can't end at", { from = 30, to = 31 }),
    expect.degraded("server02", { from = 170, to = 299 }),
    expect.logged("maintenance has reached its planned end time", { from = 299, to = 301 }),
    expect.standby("server02", { from = 320, to = 399 }),
    expect.degraded("server02", { from = 410, to = 500 }),
    expect.never "a move",
    ends(500),
}
