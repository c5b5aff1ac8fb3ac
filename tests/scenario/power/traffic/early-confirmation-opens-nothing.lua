return scenario "a confirmation that ends the wait for a fence does not open it later" {
    set { fence = "agent agent=fence_ifmib server01/plug=1 server02/plug=2" },
    at(0, fence_fails()),
    at(60, crash "server01"),
    at(120, confirm_stopped "server01"),
    at(130, fence_works(), recover "server01"),
    at(300, failover()),
    expect.active("server01", { by = 330 }),
    at(400, cut("controller", "server01")),
    expect.serves("server02", { from = 480, to = 700 }),
    expect.not_logged "the fence fence_ifmib is open again",
    ends(700),
}
