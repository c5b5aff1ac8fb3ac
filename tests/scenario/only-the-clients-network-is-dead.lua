-- The servers have two networks, and the controller uses the management network. The active node's switch port in the
-- clients' network fails. Only a probe on the node itself can detect this.
return scenario "only the clients' network of the active server is dead" {
    at(600,  cut("client", "server01"), cut("gateway", "server01"), cut("server02", "server01")),
    at(4200, restore_link("client", "server01"), restore_link("gateway", "server01"),
        restore_link("server02", "server01")),
    expect.outage { at_most = 60 },
    ends(4500),
}
