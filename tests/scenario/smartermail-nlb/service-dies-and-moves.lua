-- The mail service crashes, and one restart fails. All resources then move to server02, in the order of SmarterTools'
-- failover scripts.
return scenario "the service dies, and moves in the document's order" {
    set { failback = false, restarts = 1 },
    at(60, refuse_start("server01", "MailService"), crash_service("server01", "MailService")),
    expect.logged {
        "restart in place on server01 begins",
        "server01: Start-Service MailService",
        "server02 Standby → FailingOver",
        "stop NLB node on server01: ok",
        "stop pool SmarterMail on server01: ok",
        "stop MailService on server01: ok",
    },
    expect.logged {
        "stop MailService on server01: ok",
        "server02: Invoke-CimMethod MicrosoftNLB_Node -MethodName Start",
        "server02: Start-Service MailService",
        "Start-WebAppPool",
    },
    expect.active("server02", { by = 120 }),
    expect.serves "server02",
    expect.moves { exactly = 1 },
    ends(240),
}
