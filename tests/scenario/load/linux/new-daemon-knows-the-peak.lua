return scenario "a new batond does not take a hung listener for a full service" {
    at(30, forked_sessions()),
    at(60, hang_service "server01"),
    at(62, kill_daemon { restart = 2 }),
    expect.not_logged "is full",
    expect.logged("restart in place", { by = 185 }),
    ends(400),
}
