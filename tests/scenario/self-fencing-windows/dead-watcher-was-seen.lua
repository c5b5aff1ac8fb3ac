return scenario "the fence does not rely on a watcher that the last status has not shown" {
    at(59, action_fails "watcher.arm"),
    at(60, hang_watcher "server01"),
    at(70, cut("controller", "server01"), cut("server01", "server02")),
    expect.logged "the self-fencing watcher is not armed",
    expect.not_logged "server02 is granted ownership",
    ends(400),
}
