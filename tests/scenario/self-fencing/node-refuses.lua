return scenario "a node that refuses the watcher serves, and is not fenced" {
    at(0, action_fails("watcher.arm", { on = "server02" })),
    at(60, failover { to = "server02" }),
    at(100, cut("controller", "server02"), cut("server01", "server02")),
    expect.logged "NOT armed",
    expect.serves("server02", { from = 62, to = 400 }),
    expect.blocked("unconfirmed", { by = 130 }),
}
