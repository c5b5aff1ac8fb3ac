return scenario "an agent's mode for network fencing is not undone" {
    set { fence = "agent agent=fence_azure_arm server01/plug=1 server02/plug=2 server01/network_fencing=1" },
    at(60, cut("controller", "server01")),
    expect.logged("stays shut until the server has been reset", { by = 130 }),
    expect.not_logged "is switched on again",
    expect.never "two nodes serve",
    ends(400),
}
