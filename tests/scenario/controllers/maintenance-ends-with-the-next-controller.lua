-- The end time of a maintenance is stored in etcd, so the next controller applies it.
return scenario "a maintenance ends with the next controller" {
    at(30, maintenance("server02", { reason = "new disks", ends = 150 })),
    at(50, kill_daemon "controller"),
    expect.logged("controller2 takes the group", { from = 50, to = 70 }),
    expect.degraded("server02", { from = 90, to = 149 }),
    expect.logged("maintenance has reached its planned end time", { from = 149, to = 151 }),
    expect.standby("server02", { from = 170, to = 200 }),
    ends(200),
}
