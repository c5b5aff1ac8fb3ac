return scenario "a pause disarms, so the fence must not rely on the lease" {
    at(60, pause()),
    at(70, cut("controller", "server01"), cut("server01", "server02"), cut("share", "server01")),
    at(200, resume()),
    expect.logged "the self-fencing watcher is not armed",
    expect.not_logged "server02 is granted ownership",
    expect.not_logged "the watcher kills",
    ends(400),
}
