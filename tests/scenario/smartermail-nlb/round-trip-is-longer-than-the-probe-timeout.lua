return scenario "the round trip to the standby is longer than the timeout of the probes" {
    set { deadline = 30, nlb_deadline = 30 }, -- A start needs several round trips.
    at(10, break_service("server01", "MailService")),
    at(30, slow("controller", "server02", 0.8)),
    expect.serves("server02", { from = 120, to = 300 }),
}
