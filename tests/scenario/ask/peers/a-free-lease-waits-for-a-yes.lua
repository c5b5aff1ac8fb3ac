return scenario "no peer takes a free lease without approval" {
    running { "server01" },
    at(60, crash "server01"),
    at(300, failover { at = "server02" }),
    expect.blocked("ask", { from = 100, to = 299 }),
    expect.owner("nobody", { from = 100, to = 299 }),
    expect.serves("server02", { from = 340, to = 400 }),
    ends(400),
}
