-- Said of every server alike it is no reason to move: there is no better place.
return scenario "the monitoring system says that every server is down" {
    set { alerts = "command" },
    at(60, alert.down "server02"),
    at(70, alert.down "server01"),
    expect.logged { "server01 is down: waits" },
    expect.never "a move",
    ends(180),
}
