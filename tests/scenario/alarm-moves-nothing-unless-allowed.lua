-- By default an alarm from the monitoring system is only recorded.
return scenario "the policy ignores an alarm" {
    at(60, alert.down("server01", { name = "MailDown", text = "port 25 does not answer" })),
    at(90, alert.clear("server01", { name = "MailDown" })),
    expect.logged { "server01 is down, MailDown: noted", "server01: all clear, MailDown: noted" },
    expect.never "a move",
    expect.never "a block",
    ends(120),
}
