-- With alerts = "observe" an alarm counts as a failed probe. The server gets the service back only after the all-clear
-- and the usual failback delay.
return scenario "an alarm counts as a failed probe" {
    set { alerts = "observe", failback_after = 60 },
    at(60,  alert.down "server01"),
    at(300, alert.clear "server01"),
    expect.logged { "server01 monitoring unknown → fail: down, says monitoring" },
    expect.active("server02", { from = 120, to = 355 }),
    expect.active("server01", { by = 420 }),
    expect.moves { exactly = 2 },
    ends(480),
}
