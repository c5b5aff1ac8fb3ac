-- The journal's disk is full when the service crashes. A move that can't be recorded does not begin. It begins
-- automatically when disk space is available.
return scenario "the disk of the journal is full" {
    set { restarts = 0, failback = false },
    at(50,  fill_disk()),
    at(60,  refuse_start "server01", crash_service "server01"),
    at(300, free_disk()),
    expect.blocked("journal", { from = 80, to = 299 }),
    expect.owner("server01", { from = 20, to = 299 }),
    expect.serves("server02", { by = 340 }),
    expect.serves "server02",
    expect.blocked("none", { from = 340, to = 400 }),
    expect.moves { exactly = 1 },
    ends(400),
}
