-- The other controller finds the move in etcd, and finishes it when the first controller's lease has expired.
return scenario "a controller dies in the middle of a move" {
    at(30, failover { to = "server02" }),
    at(step("grant", { ends = true, after = 0.004 }), kill_daemon "controller"),
    expect.logged("controller2 takes the group", { from = 30, to = 45 }),
    expect.serves("server02", { from = 45, to = 100 }),
    expect.moves { exactly = 1 },
    ends(100),
}
