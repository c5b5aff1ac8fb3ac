return scenario "a failed start is not blamed on an older probe that has passed since" {
    at(100, break_service("server01", "MailService")),
    at(180, refuse_start("server01", "pool-SmarterMail")),
    at(280, crash "server02"),
    at(350, break_service("server02", "pool-SmarterMail")),
    at(420, recover_service("server01", "MailService")),
    at(530, recover "server02"),
    expect.never "a broken promise",
    ends(700),
}
