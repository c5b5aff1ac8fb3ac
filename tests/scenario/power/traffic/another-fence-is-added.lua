return scenario "a shut fence stays known when another fence is put in front of it" {
    set { fence = "agent agent=fence_ifmib server01/plug=1 server02/plug=2" },
    at(60, cut("controller", "server01")),
    at(200, reload { set = { fence = "hook, agent agent=fence_ifmib server01/plug=1 server02/plug=2" } }),
    at(210, restore_link("controller", "server01"), crash "server01"),
    at(220, recover "server01"),
    at(230, confirm_reset "server01"),
    expect.logged("the fence fence_ifmib is open again", { from = 230, by = 235 }),
    expect.never "two nodes serve",
    ends(260),
}
