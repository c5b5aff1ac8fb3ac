-- All servers boot at the same time, and the service runs nowhere. The preferred node takes the group.
return scenario "nobody serves at the start, among peers" {
    running {},
    expect.serves("server01", { from = 40, to = 120 }),
    expect.active("server01", { from = 40, to = 120 }),
    expect.standby("server02", { from = 40, to = 120 }),
    expect.never "two nodes serve",
    ends(120),
}
