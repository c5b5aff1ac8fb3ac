return scenario "a fence drill resets the active node, and moves back" {
    at(60, fence_drill()),
    expect.logged("is revoked", { by = 62 }),
    expect.serves("server01", { from = 10, to = 75 }),
    expect.logged("the watcher resets", { by = 85 }),
    expect.not_logged("on server02 is up", { by = 88 }),
    expect.serves("server02", { by = 95 }),
    expect.logged "server01 was fenced, and has booted again",
    expect.serves("server01", { from = 280, to = 300 }),
    expect.moves { exactly = 2 },
    ends(300),
}
