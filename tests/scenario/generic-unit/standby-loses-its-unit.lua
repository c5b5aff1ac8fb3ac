return scenario "a standby whose unit is uninstalled gets no planned move" {
    at(40, uninstall_service "server02"),
    at(60, failover()),
    expect.serves("server01", { from = 30, to = 90 }),
    at(90, allow_start_stop "server02"),
    at(120, failover()),
    expect.serves("server02", { from = 130, to = 140 }),
}
