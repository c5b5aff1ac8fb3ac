-- The fence has to stop server02, although the backup lists it as stopped.
return scenario "a backup predates a failover, and the active node is cut off" {
    at(30, kill_daemon { restart = 1, journal = "saved" }),
    at(60, crash "server01"),
    at(200, kill_daemon { restart = 60, journal = "restored" }),
    at(201, recover "server01", cut("controller", "server02"), cut("server01", "server02")),
    expect.never "two nodes serve",
    ends(600),
}
