-- Row 21 of the decision table: the service also runs on the standby, and the stop fails there.
return scenario "a second instance can't be stopped" {
    set { fence = "hook" },
    at(59, action_fails("address.delete", { on = "server02" })),
    at(60, bring_up("server02", "address")),
    expect.row(21, { from = 60, by = 180 }),
    expect.logged("hook fence", { from = 60 }),
    expect.serves("server01", { from = 200 }),
    expect.never "a move",
    ends(300),
}
