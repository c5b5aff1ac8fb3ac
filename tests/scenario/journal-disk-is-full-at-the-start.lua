-- The disk of the journal is full when the daemon starts and adopts who serves. That was never
-- written down, so the daemon that is started again does not know of it: it must not take its own
-- word, which the servers remember, for that of a second controller.
return scenario "the disk of the journal is full at the start" {
    at(0,   fill_disk()),
    at(30,  kill_daemon { restart = 5 }),
    at(32,  free_disk()),
    expect.blocked("none", { from = 60, to = 120 }),
    expect.serves "server01",
    expect.moves { exactly = 0 },
    ends(120),
}
