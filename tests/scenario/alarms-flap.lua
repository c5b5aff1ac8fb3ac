-- Flap damping lengthens the time between the moves that a flapping alarm causes.
return scenario "an alarm flaps" {
    set { alerts = "command" },
    at(60,  alert.down "server01"),
    at(120, alert.clear "server01"),
    at(180, alert.down "server01"),
    at(240, alert.clear "server01"),
    at(300, alert.down "server01"),
    at(365, alert.clear "server01"),
    at(420, alert.down "server01"),
    at(480, alert.clear "server01"),
    expect.logged { "after 4 unplanned moves within a day the service stays on server02" },
    expect.active("server02", { from = 430, to = 640 }),
    expect.active("server01", { at = 720 }),
    expect.moves { exactly = 8 },
    ends(720),
}
