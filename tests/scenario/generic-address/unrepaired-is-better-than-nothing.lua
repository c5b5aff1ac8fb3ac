return scenario "a failover tries an unrepaired node if the service is down" {
    set { fence = "hook" },
    at(30, jam_service "server01"),
    at(450, recover_service "server01"),
    at(500, crash "server02"),
    expect.active("server01", { from = 530, to = 560 }),
    ends(560),
}
