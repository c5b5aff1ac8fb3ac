return scenario "a pool that the status shows as stopped is a cause, however often its probe has failed" {
    at(80, hang_service("server01", "pool-SmarterMail")),
    at(150, lose_daemon("server01", "pool-SmarterMail")),
    expect.serves("server02", { by = 165 }),
    expect.never "a broken promise",
    ends(170),
}
