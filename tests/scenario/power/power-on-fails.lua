return scenario "a server that can't be switched on is reported, and the failover is not affected" {
    at(0, action_fails "server01.power.on"),
    at(60, hang "server01"),
    expect.serves("server02", { by = 75 }),
    expect.logged("5 attempts to switch the node on have failed", { by = 150 }),
}
