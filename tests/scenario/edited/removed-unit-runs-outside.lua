return scenario "the port of a removed unit is checked until the node is clear" {
    at(69.99, run_outside_unit("server01", "db")),
    at(70, reload { set = { units = "data" } }),
    at(100, failover { to = "server02" }),
    expect.not_logged("data on server02 is up", { to = 129 }),
    at(130, end_outside_unit("server01", "db")),
    expect.logged("the client is served again", { from = 130, to = 200 }),
    ends(200),
}
