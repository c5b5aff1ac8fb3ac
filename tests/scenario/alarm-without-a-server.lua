-- An alarm that names no server counts once, against the node that is active then. The monitoring system lags, and
-- repeats the alarm for minutes after the move.
return scenario "an alarm that names no server" {
    set { alerts = "command" },
    at(60,  alert.down { name = "MailDown" }),
    at(75,  alert.down { name = "MailDown" }),
    at(100, alert.down { name = "WebDown" }),
    at(500, alert.down { name = "MailDown" }),
    expect.logged { "MailDown: moves", "MailDown: nothing: ", "WebDown: nothing: ", "MailDown: nothing: " },
    expect.active("server02", { from = 130, to = 590 }),
    expect.moves { exactly = 1 },
    ends(600),
}
