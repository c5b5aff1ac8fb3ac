return scenario "a restarted controller revokes and waits again" {
    at(60, crash "server01"),
    at(85, kill_daemon { restart = 1 }),
    expect.not_logged("on server02 is up", { by = 114 }),
    expect.serves("server02", { by = 135 }),
}
