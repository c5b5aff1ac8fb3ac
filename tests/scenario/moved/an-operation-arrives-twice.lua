-- A duplicate of the start arrives before its deadline, but server02 has received a newer operation since: the stop.
return scenario "a duplicate operation arrives after the next move" {
    at(29, action_twice("service.start", 20, { on = "server02", times = 1 })),
    at(30, failover { to = "server02" }),
    at(45, failover { to = "server01" }),
    expect.active("server02", { by = 44 }),
    expect.serves("server01", { from = 48, to = 70 }),
    expect.never "two nodes serve",
    ends(70),
}
