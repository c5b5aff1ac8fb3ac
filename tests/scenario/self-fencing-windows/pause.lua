return scenario "a pause disarms, so the fence must not rely on the lease" {
    at(60, pause()),
    at(70, cut("controller", "server01"), cut("share", "server01")),
    at(200, resume()),
    expect.said "the watcher is not armed",
    expect.not_said "server02 is granted the baton",
    expect.not_said "the watcher kills",
    ends(400),
}
