return scenario "a start that arrives after the watcher's stop is refused" {
    at(50, action_late("service:MailService.start", 60, { on = "server02", times = 1 })),
    at(60, failover { to = "server02" }),
    at(62, cut("controller", "server02")),
    expect.serves("server01", { from = 130, to = 200 }),
    expect.not_logged "service:MailService on server02 is up",
}
