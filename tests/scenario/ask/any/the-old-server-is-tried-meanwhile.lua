-- No operator approves the failover. Baton keeps trying to start the service on the old node.
return scenario "the old server is retried while approval is pending" {
    running { "server01" },
    at(60, refuse_start "server01", crash_service "server01"),
    at(300, allow_start_stop "server01"),
    expect.blocked("ask", { from = 200, to = 299 }),
    expect.serves("server01", { from = 450, to = 500 }),
    expect.blocked("none", { from = 450, to = 500 }),
    ends(500),
}
