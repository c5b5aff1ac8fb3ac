return scenario "a ban that comes and goes touches nothing, also without clients" {
    set { fence = "hook" },
    at(40, ban "server01"),
    at(43, recover "server01"),
    at(50, ban "server01"),
    at(110, recover "server01"),
    at(120, ban "server01"),
    expect.never "a command",
    expect.not_logged "ok → fail",
    ends(300),
}
