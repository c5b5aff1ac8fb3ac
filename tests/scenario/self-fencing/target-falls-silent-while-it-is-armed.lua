return scenario "nothing starts on a node whose arming has no answer, and the service returns" {
    at(0, action_slow("watcher.arm", 3, { on = "server02" })),
    at(60, failover { to = "server02" }),
    at(61, cut("controller", "server02")),
    expect.logged "arm the watcher on server02: unknown",
    expect.not_logged "on server02 is up",
    expect.serves("server01", { from = 100, to = 200 }),
    ends(200),
}
