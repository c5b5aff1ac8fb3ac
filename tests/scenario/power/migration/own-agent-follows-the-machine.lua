return scenario "an agent that is declared to follow the machine is asked early" {
    set { fence = "agent agent=fence_own follows-machine=true server01/plug=vm1 server02/plug=vm2" },
    at(60, fence_drill()),
    at(300, crash "server01"),
    expect.logged("has lost a ping, and its proven fence", { from = 300, by = 301 }),
    ends(320),
}
