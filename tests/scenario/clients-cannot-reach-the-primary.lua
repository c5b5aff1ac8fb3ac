-- A router on the clients' side fails. The primary is healthy, and the controller can't detect the fault, so nothing
-- moves. This scenario documents the limitation.
return scenario "clients cannot reach the primary" {
    at(60,  cut("client", "server01")),
    at(160, restore_link("client", "server01")),
    expect.active("server01", { from = 20, to = 200 }),
    expect.serves("server01", { from = 10, to = 200 }),
    expect.outage { at_most = 101 },
    expect.never "a move",
    ends(200),
}
