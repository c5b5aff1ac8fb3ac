-- Nothing can be written on the holder any more. Whatever the service says of it, the probe of the disk knows.
return scenario "the holder's own disk is full" {
    set { failback = false },
    at(60, fill_node_disk "server01"),
    expect.said "disk ok → fail",
    expect.serves("server02", { from = 60, by = 150 }),
    expect.moves { exactly = 1 },
    ends(160),
}
