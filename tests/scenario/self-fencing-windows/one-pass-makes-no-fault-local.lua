return scenario "a probe that passes once between failures does not show that the other node is at fault" {
    at(30, lose_backend("server01", "MailService")),
    at(30, lose_backend("server02", "MailService")),
    at(120, jam_service("server02", "MailService")),
    at(3470, recover_service("server02", "MailService")),
    expect.never "a broken promise",
    ends(4300),
}
