return scenario "the next controller uses the recorded resources" {
    at(50, reload("controller2", { edit = "names" })),
    at(60, kill_daemon "controller"),
    at(100, failover { to = "server02" }),
    expect.serves("server01", { from = 20, to = 99 }),
    expect.serves("server02", { from = 110, to = 140 }),
    expect.logged({ "db on server01 is down", "data on server01 is down" }, { from = 100, to = 110 }),
}
