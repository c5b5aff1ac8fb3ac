-- The ports go and return one after the other.
return scenario "a switch that restarts moves nothing, however cheap a move is" {
    set { failback = false },
    at(30, failover { to = "server02" }),
    at(60, failover { to = "server01" }),
    at(120.1, lose_carrier "server01"),
    at(121, lose_carrier "server02"),
    at(150, restore_carrier "server02"),
    at(160, restore_carrier "server01"),
    at(240.1, lose_carrier "server01", lose_carrier "server02"),
    at(240.7, restore_carrier "server02"),
    at(243.6, restore_carrier "server01"),
    at(300.1, lose_carrier "server01", lose_carrier "server02"),
    at(302, restore_carrier "server02"),
    at(310, restore_carrier "server01"),
    expect.owner("server01", { from = 70 }),
    expect.never "a broken promise",
    ends(360),
}
