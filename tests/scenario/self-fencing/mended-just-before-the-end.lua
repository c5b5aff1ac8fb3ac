return scenario "a node that answers just before its lease ends is not reset, although arming it takes long" {
    at(60, cut("controller", "server01"), cut("share", "server01")),
    at(61, action_slow("watcher.arm", 6)),
    at(75, mend("controller", "server01")),
    at(90, mend("share", "server01")),
    expect.said { "is revoked", "gets a new grant" },
    expect.not_said "the watcher resets",
    expect.serves("server01", { at = 130 }),
}
