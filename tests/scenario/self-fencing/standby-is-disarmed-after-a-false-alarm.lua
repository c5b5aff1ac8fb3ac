return scenario "a takeover that is called off leaves no watcher on the standby" {
    at(60, cut("controller", "server01"), cut("share", "server01")),
    at(68, restore_link("controller", "server01"), restore_link("share", "server01")),
    at(100, cut("controller", "server02"), cut("share", "server02")),
    expect.not_logged "the watcher resets",
    ends(200),
}
