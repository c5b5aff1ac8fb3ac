-- The new check has never passed, and may be mistyped. So it only warns, although the old one has failed too.
return scenario "a check that is edited while it fails restarts nothing" {
    at(60, lose_backend("server01", "postgresql.service")),
    at(90, kill_daemon { edit = "commands", restart = 20 }),
    expect.active("server01", { from = 115, to = 600 }),
    expect.never "a broken promise",
    ends(600),
}
