return scenario "a node that answers just before its lease ends is not reset, although arming it takes long" {
    at(60, cut("controller", "server01"), cut("server01", "server02"), cut("share", "server01")),
    at(61, action_slow("watcher.arm", 6)),
    at(75, restore_link("controller", "server01"), restore_link("server01", "server02")),
    at(90, restore_link("share", "server01")),
    expect.logged { "is revoked", "answers again" },
    expect.not_logged "the watcher resets",
    expect.serves("server01", { at = 130 }),
}
