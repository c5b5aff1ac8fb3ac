-- batond is killed while it moves the service away for a maintenance. The maintenance must survive the restart.
return scenario "maintenance of the active node across a restart" {
    at(60, maintenance "server01"),
    at(step("grant", { on = "server02" }), kill_daemon { restart = 5, records = "kept" }),
    at(200, crash_service "server02", refuse_start "server02"),
    expect.serves("server03", { from = 200, by = 300 }),
    expect.moves { exactly = 2 },
    ends(320),
}
