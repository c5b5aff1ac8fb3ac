-- The switch drops the active server's packets for half a second while it relearns the port. This must not cause a
-- fence.
return scenario "half a second without network" {
    set { fence = "hook" },
    at(600.0, cut("controller", "server01"), cut("client", "server01"), cut("server02", "server01")),
    at(600.5, restore_link("controller", "server01"), restore_link("client", "server01"),
        restore_link("server02", "server01")),
    expect.never "a fence",
    expect.never "a move",
    ends(1500),
}
