-- The price "repaired standby": IIS still accepts connections.
return scenario "a crash loop that returns within a minute is still the common failure" {
    at(100, crash_loop("server01", "MailService")),
    at(100, crash_loop("server02", "MailService")),
    at(140, recover_service("server01", "MailService")),
    at(150, recover_service("server02", "MailService")),
    at(190, crash_loop("server01", "MailService")),
    expect.never "a broken promise",
    ends(2600),
}
