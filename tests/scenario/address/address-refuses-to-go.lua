-- The address can't be removed from the primary. The service, which was stopped first, is started there again.
return scenario "the address can't be removed" {
    set { failback = false },
    at(50,  action_fails("address.delete", { on = "server01" })),
    at(60,  failover { to = "server02", reason = "kernel update" }),
    at(200, action_works "address.delete"),
    at(300, failover { to = "server02", reason = "kernel update" }),
    expect.owner("server01", { from = 20, to = 299 }),
    expect.active("server01", { from = 63, to = 299 }),
    expect.outage { at_most = 3 },
    expect.logged "move to server02 cancelled",
    expect.active("server02", { by = 320 }),
    expect.moves { exactly = 1 },
    ends(360),
}
