-- The active node's disk is full. Its mail service sends a greeting but accepts no mail, even after a restart, so the
-- service moves.
return scenario "the active node takes no mail" {
    set { failback = false },
    at(60, break_service "server01"),
    expect.serves("server02", { from = 200, to = 400 }),
    expect.outage { at_most = 120 },
    expect.moves { exactly = 1 },
    ends(400),
}
