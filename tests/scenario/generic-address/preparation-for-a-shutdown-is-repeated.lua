return scenario "the request that prepares a node for its shutdown outlasts its status check, and is sent again" {
    at(0, slow("controller", "server01", 0.2), action_slow("shutdown.prepare", 30)),
    at(4, action_works "shutdown.prepare"),
    expect.logged("prepare shutdown: done", { from = 5, to = 20 }),
}
