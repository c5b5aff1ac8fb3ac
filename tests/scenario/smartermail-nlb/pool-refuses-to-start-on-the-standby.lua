-- The application pool can't start on server02, because its identity's password has expired. The resources started
-- there are stopped in the order that SmarterTools documents, and server01 serves again.
return scenario "the application pool refuses to start on the standby" {
    set { failback = false },
    at(30, refuse_start("server02", "pool-SmarterMail")),
    at(60, failover { to = "server02", reason = "kernel update" }),
    expect.logged {
        "start NLB node on server02: ok",
        "start MailService on server02: ok",
        "start pool SmarterMail on server02: fail",
        "stop NLB node on server02: ok",
        "stop MailService on server02: ok",
        "start NLB node on server01: ok",
    },
    expect.active("server01", { by = 240 }),
    expect.serves "server01",
    expect.outage { at_most = 6 },
    ends(300),
}
