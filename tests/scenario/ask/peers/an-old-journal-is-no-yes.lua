-- The journal of server01 still names it as the active node, but the epoch in etcd shows that another node served
-- since.
return scenario "an outdated journal does not replace approval" {
    running { "server01" },
    at(60, crash "server01"),
    at(150, failover { at = "server02" }),
    at(250, crash "server02"),
    at(300, recover "server01"),
    expect.serves("server02", { from = 200, to = 249 }),
    expect.blocked("ask", { from = 400, to = 500 }),
    expect.owner("nobody", { from = 300, to = 500 }),
    ends(500),
}
