return scenario "a reload does not end the wait for somebody's restart" {
    at(30, restart_service("server01", 40)),
    at(40, reload()),
    expect.active("server01", { from = 20, to = 90 }),
    expect.never "a command",
    ends(90),
}
