return scenario "a restart of batond does not forget the server that it has switched off" {
    at(60, hang "server01"),
    at(72, kill_daemon()),
    expect.not_logged("is switched on again", { by = 99 }),
    at(100, start_daemon()),
    expect.standby("server01", { by = 220 }),
}
