-- A script must not take a service that is down for one that runs where it should.
return scenario "a start, or a move to the active node, succeeds only while the service works" {
    at(30, start()),
    at(31, failover { to = "server01" }),
    at(40, maintenance("server02", { reason = "disks" })),
    at(50, jam_service "server01"),
    at(200, start()),
    at(201, pause()),
    at(300, failover { to = "server01" }),
    at(305, resume()),
    at(310, recover_service "server01"),
    expect.logged { "no change: the group is not stopped" },
    expect.logged { "no change: server01 owns the group already" },
    expect.logged { "refused: the group is not stopped, but the service is" },
    expect.logged { "refused: that server owns the group already, but the service is" },
    ends(500),
}
