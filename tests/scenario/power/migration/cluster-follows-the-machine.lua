return scenario "the API of a cluster is asked early, and says \"on\" during a migration" {
    set { fence = "agent agent=fence_pve server01/plug=vm1 server02/plug=vm2" },
    at(60, fence_drill()),
    at(300, migrate("server01", 3)),
    expect.not_logged("server02 is granted", { from = 290, to = 399 }),
    at(400, crash "server01"),
    expect.logged("has lost a ping, and its proven fence", { from = 400, by = 401 }),
    expect.never "two nodes serve",
    ends(420),
}
