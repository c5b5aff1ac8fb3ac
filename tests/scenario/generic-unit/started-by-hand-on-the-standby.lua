-- An operator starts the unit on the standby. Without a floating address this alone is a split brain, so Baton stops
-- the unit within seconds.
return scenario "started by hand on the standby" {
    at(60, bring_up("server02", "service")),
    expect.serves("server01", { from = 75, to = 200 }),
    expect.active("server01", { from = 20, to = 200 }),
    expect.logged("runs an unexpected instance", { from = 60, to = 70 }),
    expect.never "a move",
    ends(200),
}
