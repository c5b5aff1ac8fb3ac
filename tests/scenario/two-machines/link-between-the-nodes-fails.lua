return scenario "the link between the nodes fails, and the primary stops when it finds its tombstone" {
    at(60, cut("server02", "server01")),
    expect.serves("server02", { from = 100, to = 200 }),
    expect.not_logged "the watcher resets",
    ends(200),
}
