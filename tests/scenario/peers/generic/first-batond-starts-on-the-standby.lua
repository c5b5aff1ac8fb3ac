return scenario "the first batond starts on the standby, long before that of the node that serves" {
    running { "server02" },
    at(0, kill_daemon("server02", { restart = 120 })),
    expect.serves("server02", { from = 1, to = 150 }),
    expect.logged("Check batond on that server", { by = 30 }),
    expect.owner("server02", { at = 150 }),
    expect.blocked("none", { at = 150 }),
    ends(150),
}
