return scenario "a standby that was repaired in silence is a price also while the owner is restarted" {
    at(80, lose_backend("server02", "MailService")),
    at(150, lose_backend("server01", "MailService")),
    at(260, restore_backend("server01", "MailService")),
    expect.never "a broken promise",
    ends(1436.157),
}
