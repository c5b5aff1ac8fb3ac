return scenario "a pause disarms, so the fence must not rely on the lease" {
    at(60, pause()),
    at(70, cut("controller", "server01"), cut("server01", "server02"), cut("share", "server01")),
    at(200, resume()),
    expect.logged "the self-fencing watcher is not armed",
    expect.serves("server01", { from = 20, to = 400 }),
    expect.not_logged "on server02 is up",
    expect.not_logged "the watcher resets",
}
