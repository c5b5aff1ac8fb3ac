-- Two nodes serve when Baton first starts, and no record names the owner. Baton might stop the wrong one, so it blocks
-- the group. After one node has rebooted, the other is adopted.
return scenario "split brain at the start, without a record" {
    running { "server01", "server02" },
    at(120, crash "server02"),
    at(180, recover "server02"),
    expect.blocked("split-brain", { from = 30, to = 119 }),
    expect.owner("nobody", { from = 0, to = 119 }),
    expect.active("server01", { by = 240 }),
    expect.standby("server02", { by = 240 }),
    expect.blocked("none", { from = 240, to = 300 }),
    expect.serves("server01", { from = 122, to = 300 }),
    expect.never "a move",
    ends(300),
}
