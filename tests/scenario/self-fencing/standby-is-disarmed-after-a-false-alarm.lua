return scenario "a takeover that is called off leaves no watcher on the standby" {
    at(60, cut("controller", "server01"), cut("share", "server01")),
    at(68, mend("controller", "server01"), mend("share", "server01")),
    at(100, cut("controller", "server02"), cut("share", "server02")),
    expect.not_said "the watcher resets",
    ends(200),
}
