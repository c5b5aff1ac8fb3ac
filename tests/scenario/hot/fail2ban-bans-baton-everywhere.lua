return scenario "a ban of the controller and the nodes restarts nothing, and does not delay a failover" {
    set { fence = "hook" },
    at(40, ban "server01"),
    at(50, ban "server02"),
    expect.active("server01", { from = 20, to = 199 }),
    expect.not_logged("restart in place"),
    expect.not_logged("ok → fail", { to = 199 }),
    expect.logged("answers on the node, but not the controller", { by = 100 }),
    at(200, crash "server01"),
    expect.serves("server02", { by = 230 }),
    expect.active("server02", { from = 240, to = 400 }),
    ends(400),
}
