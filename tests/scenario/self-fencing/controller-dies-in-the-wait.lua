return scenario "a restarted controller continues the wait, without the time in which it was down" {
    at(60, crash "server01"),
    at(70, kill_daemon { restart = 10 }),
    at(75, jump_clock("controller", 3600)),
    expect.not_logged("on server02 is up", { by = 100 }),
    expect.serves("server02", { by = 105 }),
}
