-- The active node's disk is full. The disk probe detects this, even if the service reports no error.
return scenario "the active node's own disk is full" {
    set { failback = false },
    at(60, fill_node_disk "server01"),
    expect.logged "disk ok → fail",
    expect.not_logged "restart in place",
    expect.serves("server02", { from = 60, by = 150 }),
    expect.moves { exactly = 1 },
    ends(160),
}
