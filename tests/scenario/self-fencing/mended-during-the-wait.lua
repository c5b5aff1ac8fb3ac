return scenario "an abandoned takeover gives a new grant, and the next takeover waits again" {
    at(60, cut("controller", "server01"), cut("server01", "server02"), cut("share", "server01")),
    at(68, restore_link("controller", "server01"), restore_link("server01", "server02")),
    at(77, cut("controller", "server01"), cut("server01", "server02"), restore_link("share", "server01")),
    expect.logged("is revoked", { by = 67 }),
    expect.not_logged("on server02 is up", { by = 105 }),
    expect.serves("server02", { by = 140 }),
    expect.not_logged "the watcher resets",
}
