return scenario "a proven fence that has just turned wrong is not believed while the standby hears the server" {
    at(60, fence_drill()),
    at(250, misdirect_fence("server01", 49)),
    at(300, cut("controller", "server01")),
    at(300.5, restore_link("controller", "server01")),
    expect.not_logged "has lost a ping, and its proven fence",
    expect.active("server01", { from = 290, to = 340 }),
    expect.never "two nodes serve",
    ends(340),
}
