return scenario "the standby with the controller takes over, and gives the service back" {
    set { failback_after = 60 },
    at(60, crash "server01"),
    at(200, recover "server01"),
    at(500, crash "server01"),
    expect.serves("server02", { from = 95, to = 250 }),
    expect.serves("server01", { from = 400, to = 499 }),
    expect.serves("server02", { from = 535, to = 600 }),
    expect.never "a block",
    ends(600),
}
