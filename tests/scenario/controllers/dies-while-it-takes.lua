-- A controller crashes while its transaction is in flight, and etcd still commits it. The group has no running
-- controller until that lease expires.
return scenario "a controller dies while it takes a group" {
    at(10, kill_daemon "controller", kill_daemon "controller2"),
    at(29, slow("controller", "store", 0.2, { one_way = true })),
    at(30, start_daemon "controller"),
    at(31.3, kill_daemon "controller", start_daemon "controller2"),
    at(35, crash_service "server01", refuse_start "server01"),
    expect.not_logged("takes the group", { from = 10, to = 40 }),
    expect.logged("controller2 takes the group", { from = 40, to = 45 }),
    expect.serves("server02", { from = 50, to = 100 }),
    expect.moves { exactly = 1 },
    ends(100),
}
