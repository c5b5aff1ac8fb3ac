-- A router misses the gratuitous ARP after a move, and keeps sending packets to the old server. The address is
-- announced again until clients reach the new one.
return scenario "the network misses the move" {
    set { restarts = 0, failback = false },
    at(50, miss_address()),
    at(60, crash_service "server01", refuse_start "server01"),
    expect.serves("server02", { from = 150, to = 400 }),
    expect.outage { at_most = 90 },
    ends(400),
}
