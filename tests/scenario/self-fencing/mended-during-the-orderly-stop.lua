return scenario "a stopping watcher gets a new grant, and does not reset a node that the controller reaches" {
    at(10, survive_kill "server01"),
    at(60, cut("controller", "server01"), cut("server01", "server02")),
    at(70, restore_link("controller", "server01"), restore_link("server01", "server02")),
    expect.not_logged("the watcher resets", { by = 110 }),
    ends(110),
}
