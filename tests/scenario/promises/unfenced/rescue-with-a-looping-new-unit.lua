return scenario "after a rescue, Baton restarts only the new unit that keeps crashing" {
    at(88.3, reload { edit = "add" }),
    at(88.3, crash_loop("server01", "added.service")),
    at(90, crash_loop("server02", "added.service")),
    at(160, unplug "controller"),
    at(160, crash "server01"),
    at(260, rescue "server02"),
    at(290, plug_in "controller"),
    at(411, reload { edit = "add" }),
    at(460, recover "server01"),
    expect.never "a broken promise",
    expect.outage { at_most = 0, from = 300 },
    ends(540),
}
