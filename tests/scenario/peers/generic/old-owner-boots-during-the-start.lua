-- Until its first status check, the old owner reports from its journal that it may run the service.
return scenario "a peer that boots does not interrupt the takeover" {
    set { failback = false },
    at(50, slow_start("server02", 30)),
    at(60, crash "server01"),
    at(80, recover "server01"),
    expect.not_logged "server01 might be running the service",
    expect.serves("server02", { from = 110 }),
    ends(120),
}
