return scenario "an all-clear tries an unrepaired node once" {
    set { alerts = "command", failback_after = 60 },
    at(30, crash_service "server01", refuse_start "server01"),
    at(200, alert.clear "server01"),
    at(300, kill_daemon { restart = 5 }),
    at(400, alert.clear "server01"),
    expect.serves("server02", { from = 210, to = 700 }),
    expect.moves { exactly = 3 },
    ends(700),
}
