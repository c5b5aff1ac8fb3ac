-- The standby has the address, and its batond fails to remove it. Its guardian removes it.
return scenario "started by hand, and it can't be stopped" {
    at(30, action_fails("address.delete", { on = "server02" }), bring_up("server02", "address")),
    expect.serves("server01", { from = 42, to = 100 }),
    expect.owner("server01", { from = 10, to = 100 }),
    ends(100),
}
