-- Both controllers try to take the free group: controller2 was alone when it read the keys, and its transaction is
-- slow. etcd gives the group to one of them, and only that one acts.
return scenario "two controllers take a group at once" {
    at(10, kill_daemon "controller", kill_daemon "controller2"),
    at(29, slow("controller2", "store", 0.3, { one_way = true })),
    at(30, start_daemon "controller2"),
    at(32.02, start_daemon "controller"),
    at(50, crash_service "server01", refuse_start "server01"),
    expect.logged("controller2: 1 controller(s) share", { from = 30, to = 33 }),
    expect.logged("controller takes the group", { from = 32, to = 33 }),
    expect.not_logged "controller2 takes the group",
    expect.serves("server02", { from = 52, to = 100 }),
    expect.moves { exactly = 1 },
    ends(100),
}
