-- The unit runs, and only the probe of the disk knows that it can do no work. Without a journal no move begins: the
-- active node stops the service and lets its lease run out.
return scenario "the active node's own disk is full, and the service does not say so" {
    at(60, fill_node_disk "server01"),
    expect.serves("server02", { from = 60, by = 150 }),
    ends(160),
}
