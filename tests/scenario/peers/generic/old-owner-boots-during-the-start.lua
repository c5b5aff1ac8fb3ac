-- Until its first status the old owner reports what its journal says: that it may run.
return scenario "a peer that boots does not interrupt the takeover" {
    set { failback = false },
    at(50, slow_start("server02", 30)),
    at(60, crash "server01"),
    at(80, recover "server01"),
    expect.not_logged "server01 may run the service",
    expect.serves("server02", { from = 110 }),
    ends(120),
}
