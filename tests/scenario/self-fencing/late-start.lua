return scenario "a start that arrives after the orderly stop is refused" {
    at(50, action_late("service.start", 60, { on = "server02", times = 1 })),
    at(60, failover { to = "server02" }),
    at(62, cut("controller", "server02")),
    expect.serves("server01", { from = 110, to = 200 }),
    expect.not_logged "the watcher resets",
}
