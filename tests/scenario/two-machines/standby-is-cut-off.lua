return scenario "a controller that is cut off with its standby can't revoke the grant" {
    at(60, cut("server02", "server01"), cut("server02", "share"), cut("server02", "client")),
    at(300, restore_link("server02", "server01"), restore_link("server02", "share"),
        restore_link("server02", "client")),
    expect.serves("server01", { from = 10, to = 400 }),
    expect.outage { at_most = 0 },
    expect.not_logged "the watcher resets",
    ends(400),
}
