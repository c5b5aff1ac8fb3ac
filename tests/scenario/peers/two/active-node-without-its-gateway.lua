-- The active node can't reach its gateway any more, nor its clients; then its service dies and can't be started.
-- The other server is well, and the store can be reached: it takes over.
return scenario "the active node has lost its gateway" {
    at(60,  cut("gateway", "server01"), cut("client", "server01")),
    at(200, crash_service "server01", refuse_start "server01"),
    expect.active("server02", { from = 130, to = 600 }),
    expect.outage { at_most = 60 },
    ends(600),
}
