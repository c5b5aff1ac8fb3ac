-- The request to add the address on server02 is retransmitted long after server01 has the address again.
return scenario "an operation arrives after its deadline" {
    set { start_attempts = 1 },
    at(29, action_late("address.add", 70, { on = "server02", times = 1 })),
    at(30, failover { to = "server02" }),
    expect.serves("server01", { from = 95, to = 120 }),
    expect.never "two nodes serve",
    ends(120),
}
