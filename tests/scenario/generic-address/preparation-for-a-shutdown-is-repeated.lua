return scenario "the request that prepares a node for its shutdown times out with a warning, and is sent again" {
    at(0, slow("controller", "server01", 0.2), action_slow("files.install", 300)),
    at(4, action_works "files.install"),
    expect.logged "can't install Baton's files on server01",
    expect.logged("install files: done", { from = 30, to = 60 }),
}
