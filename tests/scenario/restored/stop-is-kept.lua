return scenario "a stopped group stays stopped after a restore" {
    at(20, stop()),
    at(40, kill_daemon { restart = 1, journal = "saved" }),
    at(60, kill_daemon { restart = 5, journal = "restored" }),
    expect.serves("nobody", { from = 40, to = 200 }),
    ends(200),
}
