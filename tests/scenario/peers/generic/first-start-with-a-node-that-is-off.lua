return scenario "the first start needs an operator if a node is off" {
    serving {},
    at(0, crash "server02"),
    at(60, failover { at = "server01" }),
    expect.serves("nobody", { from = 1, to = 59 }),
    expect.serves("server01", { from = 70, to = 90 }),
    expect.hold("none", { at = 90 }),
    ends(90),
}
