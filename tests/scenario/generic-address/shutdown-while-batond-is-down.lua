return scenario "the note on the share proves a clean shutdown, but only for that boot" {
    set { failback = false },
    at(40, kill_daemon { restart = 60 }),
    at(45, shut_down "server01"),
    expect.serves("server02", { by = 125 }),
    at(130, recover "server01"),
    at(200, failback {}),
    at(230, crash "server01"),
    expect.serves("nobody", { from = 231, to = 300 }),
}
