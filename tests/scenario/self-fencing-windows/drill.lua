return scenario "a fence drill lets the watcher end the services, and moves back without a reset" {
    at(60, fence_drill()),
    expect.logged("is revoked", { by = 70 }),
    expect.serves("nobody", { from = 80, to = 88 }),
    expect.serves("server02", { by = 200 }),
    expect.logged "server01 has fenced itself",
    expect.serves("server01", { from = 480, to = 500 }),
    ends(500),
}
