-- The share was gone on all nodes. The service gets its two minutes to recover, and no more.
return scenario "a restart during the recovery from a lost share" {
    set { restarts = 0 },
    at(60, lose_share()),
    at(100, hang_service("server01", "db")),
    at(200, restore_share()),
    at(240, kill_daemon { restart = 1 }),
    expect.not_logged("failover begins", { by = 315 }),
    expect.serves("server02", { by = 350 }),
    ends(400),
}
