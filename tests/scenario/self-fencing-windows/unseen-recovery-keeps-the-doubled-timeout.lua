return scenario "a recovery that the controller could not see keeps the doubled start timeout" {
    at(80, break_service("server01", "MailService")),
    at(130, slow_start("server02", 1376, "MailService")),
    at(200, recover_service("server01", "MailService")),
    at(280, break_service("server01", "MailService")),
    at(610, unplug "controller", recover_service("server01", "MailService")),
    at(700, crash_service("server01", "MailService")),
    at(743, plug_in "controller"),
    expect.never "a broken promise",
    ends(1400),
}
