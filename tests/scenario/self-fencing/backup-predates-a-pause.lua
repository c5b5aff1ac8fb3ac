-- No epoch has changed, so no fencing token shows that the backup is old.
return scenario "a backup lists a watcher as armed that a pause has disarmed since" {
    at(30, kill_daemon { restart = 1, journal = "saved" }),
    at(60, pause()),
    at(90, kill_daemon { restart = 10, journal = "restored" }),
    at(91, cut("controller", "server01"), cut("server01", "server02"), cut("share", "server01")),
    expect.logged "the self-fencing watcher is not armed",
    expect.serves("server01", { from = 20, to = 400 }),
    expect.not_logged "on server02 is up",
    ends(400),
}
