-- During a pause the service is stopped by hand and batond is restarted. The node stays the owner, and starts nothing.
return scenario "restarted in a pause, while stopped" {
    at(20, pause { reason = "new disks" }),
    at(25, bring_down("server01", "address")),
    at(40, kill_daemon("server01", { restart = 1 })),
    expect.logged("server01 owns the group with epoch 1: etcd names the node as the owner", { from = 41, to = 80 }),
    expect.serves("nobody", { from = 26, to = 80 }),
    ends(80),
}
