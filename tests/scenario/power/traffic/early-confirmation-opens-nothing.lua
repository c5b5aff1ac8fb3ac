return scenario "a confirmation of the stop opens no fence, even if the fence has succeeded meanwhile" {
    set { fence = "agent agent=fence_ifmib server01/plug=1 server02/plug=2" },
    at(0, fence_fails()),
    at(60, cut("controller", "server01")),
    at(170, fence_works()),
    expect.serves("server02", { by = 229 }),
    at(230, confirm_stopped "server01"),
    expect.not_logged "the fence fence_ifmib is open again",
    expect.never "two nodes serve",
    ends(300),
}
