-- The unit runs, and only the disk probe detects the full disk. A move can't begin without a journal, so the active
-- node stops the service and lets its lease expire.
return scenario "the active node's own disk is full, and the service reports no error" {
    at(60, fill_node_disk "server01"),
    expect.serves("server02", { from = 60, by = 150 }),
    ends(160),
}
