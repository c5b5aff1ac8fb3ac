-- What the monitoring system says is weighed with all that Baton sees: a server that is said to be down
-- does not get the service back before the all-clear, and then after the usual quiet time.
return scenario "an alarm is one more probe" {
    set { alerts = "observe", failback_after = 60 },
    at(60,  alert.down "server01"),
    at(300, alert.clear "server01"),
    expect.logged { "server01 monitoring unknown → fail: down, says monitoring" },
    expect.active("server02", { from = 120, to = 355 }),
    expect.active("server01", { by = 420 }),
    expect.moves { exactly = 2 },
    ends(480),
}
