-- After a power cut the service runs nowhere. Baton checks all nodes, and then starts it once, on the preferred node.
return scenario "nobody serves at the start" {
    running {},
    expect.active("server01", { by = 45 }),
    expect.standby("server02", { by = 45 }),
    expect.serves("server01", { from = 45, to = 200 }),
    expect.never "a block",
    expect.moves { exactly = 0 },
    ends(200),
}
