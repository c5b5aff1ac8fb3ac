return scenario "restarts by hand get their time, and use no attempt" {
    at(40, restart_service("server01", 10)),
    at(70, restart_service("server01", 25)),
    at(110, restart_service("server02", 1)),
    expect.not_logged("restart in place", { by = 119 }),
    at(120, crash_service "server01"),
    expect.serves("server01", { from = 135, to = 150 }),
    expect.never "two nodes serve",
    expect.never "a move",
}
