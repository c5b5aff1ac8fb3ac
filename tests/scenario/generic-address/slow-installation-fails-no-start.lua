return scenario "a slow installation of Baton's files does not use up the timeout of the address" {
    at(0, action_slow("files.install", 30, { on = "server02" }), action_slow("address.add", 6, { on = "server02" })),
    at(60, failover { to = "server02" }),
    expect.logged "move to server02 done",
    expect.not_logged "unrepaired",
    ends(120),
}
