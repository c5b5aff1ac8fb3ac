return scenario "the first start needs an operator if a node is off" {
    running {},
    at(0, crash "server02"),
    at(60, failover { at = "server01" }),
    expect.serves("nobody", { from = 1, to = 59 }),
    expect.serves("server01", { from = 70, to = 90 }),
    expect.blocked("none", { at = 90 }),
    ends(90),
}
