return scenario "a dead server gets the usual wait, and the fence hook runs" {
    at(60, fence_drill()),
    at(100, recover "server01"),
    at(300, crash "server01"),
    expect.not_logged "has lost a ping, and its proven fence",
    expect.logged("hook fence.d/10-power", { from = 300, by = 315 }),
    expect.serves("server02", { from = 315, to = 320 }),
    ends(320),
}
