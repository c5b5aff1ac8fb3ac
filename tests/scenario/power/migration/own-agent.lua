return scenario "an agent that Baton does not know is not asked early" {
    set { fence = "agent agent=fence_own server01/plug=vm1 server02/plug=vm2" },
    at(60, fence_drill()),
    at(300, migrate("server01", 3)),
    expect.not_logged "has lost a ping, and its proven fence",
    expect.not_logged("server02 is granted", { from = 290, to = 360 }),
    expect.active("server01", { from = 340, to = 360 }),
    expect.never "two nodes serve",
    ends(360),
}
