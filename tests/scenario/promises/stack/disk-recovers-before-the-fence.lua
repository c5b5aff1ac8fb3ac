return scenario "a failover is withdrawn if the service answers again before its status does" {
    at(60, hang_disk "server01"),
    at(71, recover "server01"),
    expect.never "a broken promise",
    ends "3m",
}
