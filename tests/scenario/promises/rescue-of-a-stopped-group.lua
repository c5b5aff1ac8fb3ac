-- The group is stopped for work on the power. The controller stays away, so a person rescues the service.
return scenario "a rescue after baton stop" {
    at(40, stop()),
    at(80, kill_daemon()),
    at(120, rescue "server01"),
    at(300, start_daemon()),
    expect.serves("server01", { from = 150, to = 399 }),
    expect.logged "Baton guards it again",
    at(400, stop()),
    expect.serves("nobody", { from = 410 }),
    expect.never "a broken promise",
    ends(420),
}
