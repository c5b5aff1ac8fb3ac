return scenario "a brief loss of the network restarts nothing" {
    at(69, kill_daemon { restart = 4 }),
    at(140, unplug "controller"),
    at(144, plug_in "controller"),
    expect.outage { at_most = 0 },
    expect.never "a broken promise",
    ends "3m",
}
