-- Baton was faster than the monitoring system. What that one says afterwards moves nothing, whether it
-- names the server that failed or none; the all-clear waits until that one is healthy.
return scenario "the alarm comes after the move" {
    set { alerts = "command", fence = "hook", failback = false },
    at(60,  crash "server01"),
    at(150, alert.down "server01", alert.down { name = "MailDown" }),
    at(300, recover "server01"),
    at(301, alert.clear { name = "MailDown" }, alert.clear "server01"),
    expect.logged { "server01 is down: nothing: server02 owns the group",
        "MailDown: nothing: it is about the time before",
        "server01: all clear: waits: a failback to server01" },
    expect.active("server02", { from = 140, to = 300 }),
    expect.active("server01", { by = 420 }),
    expect.moves { exactly = 2 },
    ends(480),
}
