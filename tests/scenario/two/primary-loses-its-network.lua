-- The primary's switch port fails, so the primary is unreachable but still runs the service. It is fenced, and stays
-- off until an operator starts it.
return scenario "the primary loses its network" {
    set { fence = "hook", failback = false },
    at(60,  cut("controller", "server01"),
        cut("server01", "server02"), cut("client", "server01"), cut("gateway", "server01"),
            cut("share", "server01")),
    at(300, restore_link("controller", "server01"),
        restore_link("server01", "server02"), restore_link("client", "server01"),
        restore_link("gateway", "server01"),
            restore_link("share", "server01")),
    at(400, recover "server01"),
    expect.serves("server02", { from = 100, to = 500 }),
    expect.outage { at_most = 40 },
    expect.standby("server01", { by = 450 }),
    expect.moves { exactly = 1 },
    ends(500),
}
