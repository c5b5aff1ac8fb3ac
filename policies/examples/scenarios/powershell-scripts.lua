return scenario "a planned move runs the scripts" {
    at(60, failover { to = "win02" }),
    expect.logged { "stop mail", "start mail" },
    expect.active("win02", { by = 90 }),
}
