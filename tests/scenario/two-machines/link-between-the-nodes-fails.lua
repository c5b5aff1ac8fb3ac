return scenario "the nodes lose each other, and the primary stops when the share tells it to" {
    at(60, cut("server02", "server01")),
    expect.serves("server02", { from = 100, to = 200 }),
    expect.not_logged "the watcher resets",
    ends(200),
}
