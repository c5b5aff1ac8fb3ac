-- In peer mode, only the active node's batond acts on an alarm from the monitoring system.
return scenario "an alarm, among peers" {
    set { alerts = "command", failback = false },
    at(60,  alert.down("server01", { at = "server02" })),
    at(70,  alert.down("server01", { at = "server01" })),
    at(200, alert.clear("server01", { at = "server01" }), alert.clear("server01", { at = "server02" })),
    expect.logged { "server01 is down: nothing: server01 owns the group: its own batond decides",
        "server01 is down: moves", "server01: all clear: moves" },
    expect.active("server02", { from = 90, to = 199 }),
    expect.active("server01", { by = 240 }),
    expect.moves { exactly = 2 },
    expect.never "two nodes serve",
    ends(260),
}
