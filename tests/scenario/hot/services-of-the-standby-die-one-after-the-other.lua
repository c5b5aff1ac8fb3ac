-- The standby's two services fail shortly after one another. The second must not wait a minute for its restart.
return scenario "the standby's services die one after the other" {
    at(60,   crash_service("server02", "dovecot")),
    at(60.7, crash_service("server02", "postfix")),
    expect.not_logged("smtp ok → fail", { from = 0, to = 60.6 }),
    expect.standby("server02", { from = 90, to = 200 }),
    expect.never "a move",
    ends(200),
}
