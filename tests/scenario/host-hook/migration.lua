return scenario "a proven hook that does not follow the machine is not asked during a migration" {
    at(60, fence_drill()),
    at(100, recover "server01"),
    at(300, migrate("server01", 3)),
    expect.not_logged "has lost a ping, and its proven fence",
    expect.not_logged("server02 is granted", { from = 290, to = 360 }),
    expect.active("server01", { from = 340, to = 360 }),
    expect.never "two nodes serve",
    ends(360),
}
