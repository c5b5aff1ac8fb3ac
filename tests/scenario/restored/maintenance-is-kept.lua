return scenario "a server in maintenance is no standby after a restore" {
    at(20, maintenance("server02", { reason = "bad RAM" })),
    at(30, kill_daemon { restart = 1, journal = "saved" }),
    at(60, kill_daemon { restart = 5, journal = "restored" }),
    at(120, crash_service "server01", refuse_start "server01"),
    expect.never "a move",
    ends(400),
}
