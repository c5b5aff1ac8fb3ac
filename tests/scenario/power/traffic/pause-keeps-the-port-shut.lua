return scenario "a pause keeps the port shut" {
    set { fence = "agent agent=fence_ifmib server01/plug=1 server02/plug=2" },
    at(60, cut("controller", "server01")),
    expect.serves("server02", { by = 130 }),
    at(200, pause()),
    at(210, crash "server01"),
    at(220, recover "server01", plug_in "server01"),
    expect.not_logged("the fence fence_ifmib is open again", { from = 0, to = 300 }),
    at(300, resume()),
    expect.logged("the fence fence_ifmib is open again", { from = 300, by = 340 }),
    ends(340),
}
