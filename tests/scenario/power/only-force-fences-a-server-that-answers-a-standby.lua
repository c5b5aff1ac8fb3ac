return scenario "only a forced failover fences a server whose service answers a standby" {
    at(100, cut("controller", "server01")),
    at(110, failover { to = "server02" }),
    at(120, failover { to = "server02", force = true, reason = "its management card is dead" }),
    expect.logged { "refused: Baton can't reach server01, but its service still answers another node" },
    expect.serves("server01", { from = 10, to = 119 }),
    expect.serves("server02", { from = 130 }),
    expect.never "a broken promise",
    ends(150),
}
