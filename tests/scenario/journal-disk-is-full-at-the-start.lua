-- The journal's disk is full when batond starts and adopts the serving node, so the adoption is not recorded. After a
-- restart, batond must not mistake its own fencing tokens on the nodes for those of a second controller.
return scenario "the disk of the journal is full at the start" {
    at(0,   fill_disk()),
    at(30,  kill_daemon { restart = 5 }),
    at(32,  free_disk()),
    expect.blocked("none", { from = 60, to = 120 }),
    expect.serves "server01",
    expect.moves { exactly = 0 },
    ends(120),
}
