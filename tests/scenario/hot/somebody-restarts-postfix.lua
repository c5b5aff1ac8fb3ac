return scenario "somebody restarts Postfix on both servers" {
    at(60, restart_service("server01", 12, "postfix")),
    at(100, restart_service("server02", 12, "postfix")),
    expect.active("server01", { from = 20, to = 140 }),
    expect.standby("server02", { from = 20, to = 140 }),
    expect.never "a command",
    ends(140),
}
