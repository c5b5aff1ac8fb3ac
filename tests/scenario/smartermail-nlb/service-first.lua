-- With order = "service-first" the address comes last, so clients never reach a server whose service is still starting.
return scenario "the service first, then the address" {
    set { failback = false, order = "service-first" },
    at(60, failover { to = "server02", reason = "try it" }),
    expect.logged {
        "stop NLB node on server01: ok",
        "stop pool SmarterMail on server01: ok",
        "stop MailService on server01: ok",
        "start MailService on server02: ok",
        "start pool SmarterMail on server02: ok",
        "start NLB node on server02: ok",
    },
    expect.active("server02", { by = 90 }),
    expect.moves { exactly = 1 },
    ends(120),
}
