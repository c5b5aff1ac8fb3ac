-- The controller's switch reboots every minute. The service must not move, because the gateway behind the same switch
-- is unreachable at the same times.
return scenario "the controller's switch flaps" {
    set { fence = "hook" },
    at(60,  cut("controller", "server01"), cut("controller", "server02"), cut("controller", "gateway")),
    at(75,  restore_link("controller", "server01"), restore_link("controller", "server02"),
        restore_link("controller", "gateway")),
    at(120, cut("controller", "server01"), cut("controller", "server02"), cut("controller", "gateway")),
    at(135, restore_link("controller", "server01"), restore_link("controller", "server02"),
        restore_link("controller", "gateway")),
    at(180, cut("controller", "server01"), cut("controller", "server02"), cut("controller", "gateway")),
    at(195, restore_link("controller", "server01"), restore_link("controller", "server02"),
        restore_link("controller", "gateway")),
    expect.outage { at_most = 0 },
    expect.active("server01", { by = 240 }),
    expect.never "a move",
    expect.never "a fence",
    ends(240),
}
