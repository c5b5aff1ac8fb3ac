return scenario "after a restore, the active node is armed again without a reset" {
    at(30, kill_daemon { restart = 1, journal = "saved" }),
    at(60, kill_daemon { restart = 30, journal = "restored" }),
    at(150, crash "server01"),
    expect.serves("server01", { from = 20, to = 149 }),
    expect.serves("server02", { from = 220, to = 300 }),
    ends(300),
}
