return scenario "a start stays in the job queue" {
    set { start_attempts = 1 },
    at(3, queue_start("server02", 600), failover()),
    expect.serves("server01", { at = 22 }),
    ends(22),
}
