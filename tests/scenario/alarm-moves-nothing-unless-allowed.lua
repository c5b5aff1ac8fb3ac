-- Out of the box an alarm of the monitoring system is written down, and that is all.
return scenario "an alarm that the policy takes no notice of" {
    at(60, alert.down("server01", { name = "MailDown", text = "port 25 does not answer" })),
    at(90, alert.clear("server01", { name = "MailDown" })),
    expect.logged { "server01 is down, MailDown: noted", "server01: all clear, MailDown: noted" },
    expect.never "a move",
    expect.never "a block",
    ends(120),
}
