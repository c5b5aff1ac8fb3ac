return scenario "the cluster leaves a server whose link to the clients is down" {
    at(60, lose_carrier "server01"),
    expect.active("server02", { from = 80 }),
    expect.logged { "the link of WAN is down" },
    expect.never "a broken promise",
    ends "15m",
}
