-- The controller loses its network and reaches neither the nodes nor the gateway. The nodes are healthy, so nothing may
-- move and no node may be fenced.
return scenario "the controller loses its network" {
    set { fence = "hook" },
    at(60,  cut("controller", "server01"), cut("controller", "server02"), cut("controller", "gateway")),
    at(360, restore_link("controller", "server01"), restore_link("controller", "server02"),
        restore_link("controller", "gateway")),
    expect.owner("server01"),
    expect.serves("server01", { from = 10, to = 500 }),
    expect.outage { at_most = 0 },
    expect.active("server01", { by = 400 }),
    expect.never "a move",
    expect.never "a fence",
    expect.blocked("none", { from = 400, to = 500 }),
    ends(500),
}
