-- MailService hangs in StopPending. Baton kills its process when the stop's time is over, and no fence is needed.
return scenario "the service stays in StopPending" {
    set { failback = false },
    at(30, slow_stop("server01", 3600, "MailService")),
    at(60, failover { to = "server02", reason = "kernel update" }),
    expect.logged { "taskkill.exe", "start MailService on server02: ok" },
    expect.active("server02", { by = 100 }),
    expect.never "a fence",
    ends(200),
}
