-- The link fails in one direction: requests reach the primary, but its responses are lost. The stop can't be confirmed,
-- so no other node is started.
return scenario "packets from the primary to the controller are lost" {
    set { fence = "none" },
    at(60,  cut("server01", "controller", { one_way = true }), cut("server01", "server02")),
    at(360, restore_link("server01", "controller"), restore_link("server01", "server02")),
    expect.blocked("unconfirmed", { from = 120, to = 359 }),
    expect.owner("server01", { from = 20, to = 359 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    expect.blocked("none", { from = 400, to = 500 }),
    ends(500),
}
