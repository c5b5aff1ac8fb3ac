return scenario "a server on which the installation takes longer than a status check gets Baton's files" {
    at(0, action_slow("files.install", 20)),
    expect.logged("install files: done", { to = 30 }),
    expect.not_logged "can't install",
}
