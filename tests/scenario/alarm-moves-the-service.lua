-- The monitoring system detects a failure that Baton's probes miss, and repeats its alarm. The service moves once, and
-- moves back once at the all-clear.
return scenario "an alarm moves the service, the all-clear moves it back" {
    set { alerts = "command", failback_after = 600 },
    at(60,  alert.down("server01", { name = "MailDown" })),
    at(70,  alert.down("server01", { name = "MailDown" })),
    at(130, alert.down("server01", { name = "MailDown", since = 60 })),
    at(135, alert.down("server01", { name = "DiskFull" })),
    at(200, alert.clear("server01", { name = "DiskFull" })),
    at(210, alert.clear("server01", { name = "MailDown" })),
    at(230, alert.clear("server01", { name = "MailDown" })),
    expect.logged { "MailDown: moves: a failover from server01 to server02 begins",
        "MailDown: nothing:", "DiskFull: nothing: another alarm of server01 is still open: MailDown",
        "MailDown: moves: a failback from server02 to server01 begins" },
    expect.active("server02", { from = 110, to = 209 }),
    expect.active("server01", { by = 260 }),
    expect.moves { exactly = 2 },
    ends(320),
}
