-- The kernel sends a lost packet again, when server01 has long had the address back.
return scenario "an order arrives after it was given up" {
    set { start_attempts = 1 },
    at(29, action_late("address.add", 70, { on = "server02", times = 1 })),
    at(30, failover { to = "server02" }),
    expect.serves("server01", { from = 95, to = 120 }),
    expect.never "two nodes serve",
    ends(120),
}
