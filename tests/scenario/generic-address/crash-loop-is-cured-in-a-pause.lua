return scenario "a crash loop that an administrator has cured causes no restart" {
    at(20, pause()),
    at(30, crash_loop "server01"),
    at(60, recover_service "server01"),
    at(80, resume()),
    expect.active("server01", { at = 90 }),
    expect.never "a command",
    ends(90),
}
