return scenario "a watcher that can't finish its stop goes on with a new grant, and the share renews that" {
    at(50, run_outside_unit "server01"),
    at(60, cut("controller", "server01"), cut("server01", "server02")),
    at(70, restore_link("controller", "server01"), restore_link("server01", "server02")),
    at(100, kill_daemon()),
    at(150, start_daemon()),
    at(200, pause()),
    expect.not_logged "the watcher resets",
    ends(300),
}
