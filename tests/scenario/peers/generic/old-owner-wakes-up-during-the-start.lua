return scenario "a takeover goes on when the old owner has stopped its instance" {
    at(9, hang "server01", slow_start("server02", 2)),
    at(18.1, recover "server01"),
    expect.logged { "server01 might be running the service", "failover to server02 done" },
    expect.not_logged "failover to server02 failed",
    expect.serves("server02", { from = 25 }),
    ends(40),
}
