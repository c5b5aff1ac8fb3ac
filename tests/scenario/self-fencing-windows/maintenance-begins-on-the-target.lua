return scenario "a move ends if maintenance begins on its target before the start" {
    at(60, slow_start("server02", 302)),
    at(60, failover { to = "server02" }),
    at(68.7, failover { to = "server01" }),
    at(69, maintenance "server01"),
    at(70, hang "server01"),
    expect.never "a broken promise",
    ends(400),
}
