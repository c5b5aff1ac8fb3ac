return scenario "no server is fenced without approval" {
    set { fence = "hook" },
    running { "server01" },
    at(60, hang "server01"),
    at(300, failover()),
    expect.blocked("ask", { from = 100, to = 299 }),
    expect.owner("server01", { from = 30, to = 299 }),
    expect.not_logged("is fenced", { from = 0, to = 299 }),
    expect.serves("server02", { from = 340, to = 400 }),
    ends(400),
}
