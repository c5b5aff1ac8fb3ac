return scenario "a fence drill is called off when the standby dies before the reset" {
    at(60, fence_drill()),
    at(63, crash "server02"),
    expect.logged "the standby can't take over any more",
    expect.not_logged "the watcher resets",
    expect.serves("server01", { from = 10, to = 200 }),
    ends(200),
}
