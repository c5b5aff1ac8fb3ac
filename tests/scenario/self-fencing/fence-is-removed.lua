return scenario "an edit that removes the fence disarms" {
    at(60, reload { set = { fence = "none" } }),
    at(70, cut("controller", "server01"), cut("server01", "server02"), cut("share", "server01")),
    expect.not_logged "on server02 is up",
    expect.not_logged "the watcher resets",
    ends(300),
}
