-- The primary hangs for five minutes, and there is no fence. It then resumes with its service and address still up.
-- Starting the standby would have caused a split brain.
return scenario "the primary hangs and wakes up" {
    set { fence = "none" },
    at(60,  hang "server01"),
    at(360, recover "server01"),
    expect.blocked("unconfirmed", { from = 110, to = 359 }),
    expect.owner("server01"),
    expect.serves("server01", { from = 361, to = 450 }),
    expect.active("server01", { by = 380 }),
    expect.blocked("none", { from = 380, to = 450 }),
    expect.never "a move",
    expect.never "a fence",
    ends(450),
}
