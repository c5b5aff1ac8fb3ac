-- An alarm that is repeated after a restart of batond must not count as a new alarm.
return scenario "the daemon is restarted between two alarms" {
    set { alerts = "command" },
    at(60,  alert.down { name = "MailDown" }),
    at(400, kill_daemon { restart = 5 }),
    at(450, alert.down { name = "MailDown" }),
    expect.logged { "MailDown: moves", "MailDown: nothing: the alarm dates" },
    expect.active("server02", { from = 130, to = 399 }),
    expect.moves { exactly = 1 },
    ends(520),
}
