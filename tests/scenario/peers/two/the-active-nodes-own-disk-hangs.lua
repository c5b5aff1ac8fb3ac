-- The active node can't stop its service, and has no watchdog. It keeps its lease until an operator switches it off.
return scenario "the active node's own disk hangs, and it has no watchdog" {
    set { failback = false, deadline = 10 },
    at(60, hang_disk "server01"),
    at(200, crash "server01"),
    expect.logged "switch it off",
    expect.serves("server02", { from = 200, by = 220 }),
    expect.moves { exactly = 1 },
    expect.never "two nodes serve",
    ends(230),
}
