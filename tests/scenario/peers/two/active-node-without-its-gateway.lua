-- The active node loses its links to the gateway and the clients; later its service crashes and can't start. The
-- standby is healthy and reaches etcd, so it takes over.
return scenario "the active node has lost its gateway" {
    at(60,  cut("gateway", "server01"), cut("client", "server01")),
    at(200, crash_service "server01", refuse_start "server01"),
    expect.active("server02", { from = 130, to = 600 }),
    expect.outage { at_most = 60 },
    ends(600),
}
