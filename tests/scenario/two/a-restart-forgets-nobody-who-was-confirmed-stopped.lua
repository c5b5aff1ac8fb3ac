-- After a pause the journal records no node as clear. A later confirm-stopped must be recorded.
return scenario "a confirm-stopped is remembered across a restart" {
    at(20, pause()),
    at(25, crash "server02"),
    at(30, crash "server01"),
    at(50, resume()),
    at(70, confirm_stopped("server02", { reason = "off" })),
    at(90, kill_daemon { restart = 2 }),
    at(120, recover "server01"),
    expect.serves("server01", { from = 120, by = 190 }),
    ends(200),
}
