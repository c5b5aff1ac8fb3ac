-- An alarm for every server causes no move, since a move would not help.
return scenario "the monitoring system reports every server as down" {
    set { alerts = "command" },
    at(60, alert.down "server02"),
    at(70, alert.down "server01"),
    expect.logged { "server01 is down: waits" },
    expect.never "a move",
    ends(180),
}
