-- The standby's port comes up first.
return scenario "a loss of the link on all nodes moves nothing" {
    at(60, lose_carrier "server01"),
    at(61, lose_carrier "server02"),
    at(300, restore_carrier "server02"),
    at(310, restore_carrier "server01"),
    expect.active("server01", { from = 312 }),
    expect.never "a move",
    expect.never "a command",
    expect.never "a broken promise",
    ends "8m",
}
