-- The link fails in one direction: no packet from the controller reaches the primary, which keeps serving clients.
return scenario "packets from the controller to the primary are lost" {
    set { fence = "none" },
    at(60,  cut("controller", "server01", { one_way = true }), cut("server01", "server02")),
    at(360, restore_link("controller", "server01"), restore_link("server01", "server02")),
    expect.serves("server01", { from = 10, to = 359 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    expect.blocked("unconfirmed", { from = 120, to = 359 }),
    expect.blocked("none", { from = 400, to = 500 }),
    ends(500),
}
