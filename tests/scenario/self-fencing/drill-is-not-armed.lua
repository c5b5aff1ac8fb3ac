return scenario "a fence drill is refused while the watcher is not armed" {
    at(0, action_fails "watcher.arm"),
    at(60, fence_drill()),
    expect.logged "self-fencing is not armed on server01",
    expect.serves("server01", { from = 10, to = 120 }),
    ends(120),
}
