-- Neither a restart of batond nor a confirm-stopped of the dead server approves a failover.
return scenario "a restart of batond does not approve a failover" {
    running { "server01" },
    at(60, crash "server01"),
    at(150, confirm_stopped("server01", { reason = "it is off" })),
    at(200, kill_daemon()),
    at(210, start_daemon()),
    at(300, failover()),
    expect.blocked("unconfirmed", { from = 100, to = 149 }),
    expect.blocked("ask", { from = 155, to = 199 }),
    expect.blocked("ask", { from = 250, to = 299 }),
    expect.owner("nobody", { from = 155, to = 299 }),
    expect.serves("server02", { from = 340, to = 400 }),
    ends(400),
}
