return scenario "a restart by hand that takes as long as a start may counts as a fault" {
    at(50, restart_service("server01", 10, "MailService")),
    expect.never "a broken promise",
    ends(200),
}
