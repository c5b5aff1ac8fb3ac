return scenario "a fence drill lets the watcher kill, and moves back without a reset" {
    at(60, fence_drill()),
    expect.said("the watcher kills the resources of server01", { from = 60, by = 85 }),
    expect.serves("server02", { by = 200 }),
    expect.said "server01 has fenced itself",
    expect.serves("server01", { from = 480, to = 500 }),
    ends(500),
}
