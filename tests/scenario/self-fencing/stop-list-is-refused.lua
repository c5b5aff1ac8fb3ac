return scenario "a watcher that runs is renewed, although its arming has failed" {
    at(0, action_fails("files.install", { on = "server02" }), action_fails("shutdown.prepare", { on = "server02" }),
        action_slow("watcher.arm", 1.5, { on = "server02" })),
    at(60, failover { to = "server02" }),
    at(100, lose_share()),
    expect.logged "NOT armed",
    expect.not_logged "the watcher resets",
    ends(200),
}
