return scenario "a start from before a restart of batond is waited for only once" {
    set { deadline = 100 },
    at(30, queue_start("server02", 3600)),
    at(40, failover {}),
    at(45, kill_daemon { restart = 2 }),
    expect.serves("server01", { from = 160, to = 180 }),
}
