return scenario "a host that says \"migrated\" proves nothing, however long the pause is" {
    set { fence = "agent agent=fence_virsh server01/plug=vm1 server02/plug=vm2" },
    at(60, fence_drill()),
    at(300, migrate("server01", 25)),
    expect.not_logged "has lost a ping, and its proven fence",
    expect.not_logged("server02 is granted", { from = 290, to = 360 }),
    expect.active("server01", { from = 340, to = 360 }),
    expect.never "two nodes serve",
    ends(360),
}
