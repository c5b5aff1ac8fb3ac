-- Nothing can be written on the active node any more. Whatever the service says of it, the probe of the disk knows.
return scenario "the active node's own disk is full" {
    set { failback = false },
    at(60, fill_node_disk "server01"),
    expect.logged "disk ok → fail",
    expect.serves("server02", { from = 60, by = 150 }),
    expect.moves { exactly = 1 },
    ends(160),
}
