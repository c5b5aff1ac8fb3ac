-- The cable of the monitor itself is pulled: it sees nobody, not even the gateway. Everybody else
-- is well, so nothing may move, and above all nobody may be fenced.
return scenario "the controller is the one that is cut off" {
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
