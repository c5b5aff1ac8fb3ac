-- One full disk stops the mail and the journal, without which no move begins. The active node stops the service and
-- lets its lease run out.
return scenario "the active node's own disk is full" {
    set { failback = false },
    at(60, fill_node_disk "server01"),
    expect.serves("server02", { from = 60, by = 120 }),
    expect.never "two nodes serve",
    ends(150),
}
