-- To give the service back to the server that had it is no failover.
return scenario "a move by hand that fails comes back unasked" {
    running { "server01" },
    at(50, refuse_start "server02"),
    at(60, failover()),
    expect.serves("server01", { from = 200, to = 300 }),
    expect.blocked("none", { from = 0, to = 300 }),
    ends(300),
}
