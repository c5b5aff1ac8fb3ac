-- Servers with two networks: the monitor looks in by the management network. The switch port that clients
-- come by dies on the active server; the standby's is fine. Only the server itself sees that.
return scenario "only the clients' network of the active server is dead" {
    at(600,  cut("client", "server01"), cut("gateway", "server01"), cut("server02", "server01")),
    at(4200, restore_link("client", "server01"), restore_link("gateway", "server01"),
        restore_link("server02", "server01")),
    expect.outage { at_most = 60 },
    ends(4500),
}
