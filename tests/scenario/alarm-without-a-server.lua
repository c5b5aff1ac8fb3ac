-- The monitoring system knows only the service. Its alarm counts once, for who has the baton then: it is
-- late, and says for minutes what was before the move.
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
