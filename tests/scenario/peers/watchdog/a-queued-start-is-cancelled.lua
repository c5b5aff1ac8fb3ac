-- The target of a move loses its batond while the start waits in the job queue.
return scenario "the guardian cancels a queued start" {
    set { failback = false },
    at(50, queue_start("server02", 40)),
    at(60, failover()),
    at(65, hang_daemon "server02"),
    expect.logged "the guardian of server02",
    expect.serves("server01", { from = 90, to = 160 }),
    expect.not_logged "the watchdog switches",
    expect.never "two nodes serve",
    ends(160),
}
