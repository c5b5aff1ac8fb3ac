-- Clients count as served only if they get a response at each address.
return scenario "all addresses move, and come back" {
    set { failback = false },
    at(60,  failover { to = "server02", reason = "kernel update" }),
    at(200, failover { to = "server01", reason = "it is done" }),
    expect.active("server02", { from = 100, to = 199 }),
    expect.active("server01", { from = 240, to = 300 }),
    expect.outage { at_most = 10 },
    ends(300),
}
