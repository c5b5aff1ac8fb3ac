-- An operator adds the address on the standby, and the standby's batond removes it.
return scenario "started by hand on the standby, among peers" {
    at(60,  bring_up("server02", "address")),
    expect.serves("server01", { from = 75, to = 120 }),
    expect.active("server01", { from = 20, to = 120 }),
    expect.logged("runs an unexpected instance", { from = 60, to = 75 }),
    expect.never "a move",
    ends(120),
}
