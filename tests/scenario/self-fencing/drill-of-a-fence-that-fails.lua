return scenario "a fence drill fails if the standby can't revoke the grant, and the watcher is armed again" {
    at(50, fence_fails()),
    at(60, fence_drill()),
    expect.logged "can't revoke the grant",
    expect.not_logged "the watcher resets",
    expect.serves("server01", { from = 10, to = 200 }),
    ends(200),
}
