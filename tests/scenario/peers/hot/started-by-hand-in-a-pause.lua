-- In a pause the holder dies, and somebody starts the other server by hand: it takes the free baton up.
return scenario "started by hand in a pause" {
    at(30, pause { reason = "new disks" }),
    at(35, crash "server01"),
    at(60, bring_up("server02", "address")),
    expect.serves("nobody", { from = 36, to = 59 }),
    expect.holder("server02", { from = 80, to = 100 }),
    expect.never "a command",
    ends(100),
}
