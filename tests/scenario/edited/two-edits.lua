return scenario "the resources are changed, and then renamed" {
    at(60, reload { edit = "commands" }),
    at(70, reload { edit = "names" }),
    at(100, failover { to = "server02" }),
    expect.serves("server01", { from = 20, to = 99 }),
    expect.serves("server02", { from = 110, to = 140 }),
    expect.logged({ "db on server01 is down", "data on server01 is down" }, { from = 100, to = 110 }),
}
