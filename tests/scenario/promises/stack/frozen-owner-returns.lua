return scenario "a failover is withdrawn if the silent node answers again" {
    at(100, hang "server01", hang "server02"),
    at(101, hang "server03"),
    at(105, recover "server01"),
    expect.never "a move",
    expect.never "a broken promise",
    ends "3m",
}
