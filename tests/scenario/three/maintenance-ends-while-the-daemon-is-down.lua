-- The end time of the maintenance is set while the server still serves, and passes while batond is down.
return scenario "a maintenance ends while the daemon is down" {
    at(60,  maintenance("server01", { reason = "new disks", ends = 200 })),
    at(150, kill_daemon { restart = 100 }),
    expect.degraded("server01", { from = 100, to = 149 }),
    expect.logged("maintenance has reached its planned end time", { from = 250, to = 255 }),
    expect.standby("server01", { from = 280, to = 290 }),
    ends(300),
}
