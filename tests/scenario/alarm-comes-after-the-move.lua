-- Baton fails over before the monitoring system reacts. The late alarms move nothing, whether or not they name the
-- failed server. The failback after the all-clear waits until that server is healthy.
return scenario "the alarm comes after the move" {
    set { alerts = "command", fence = "hook", failback = false },
    at(60,  crash "server01"),
    at(150, alert.down "server01", alert.down { name = "MailDown" }),
    at(300, recover "server01"),
    at(301, alert.clear { name = "MailDown" }, alert.clear "server01"),
    expect.logged { "server01 is down: nothing: server02 owns the group",
        "MailDown: nothing: the alarm dates from before",
        "server01: all clear: waits: a failback to server01" },
    expect.active("server02", { from = 140, to = 300 }),
    expect.active("server01", { by = 420 }),
    expect.moves { exactly = 2 },
    ends(480),
}
