return scenario "a fence drill on two machines" {
    at(60, fence_drill()),
    expect.logged("the watcher resets", { by = 85 }),
    expect.serves("server02", { by = 95 }),
    expect.logged "server01 was fenced, and has booted again",
    expect.serves("server01", { from = 280, to = 300 }),
    ends(300),
}
