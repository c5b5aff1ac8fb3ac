-- The controller runs on the standby, which loses its network. It can't reach the gateway either, so it must not start
-- the service.
return scenario "the controller is cut off together with its server" {
    set { fence = "hook" },
    at(60,  cut("server02", "server01"), cut("server02", "gateway"), cut("server02", "client")),
    at(300, restore_link("server02", "server01"), restore_link("server02", "gateway"),
        restore_link("server02", "client")),
    expect.serves("server01", { from = 10, to = 400 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    expect.never "a fence",
    ends(400),
}
