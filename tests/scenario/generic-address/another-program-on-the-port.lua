return scenario "another program on the standby only keeps that node from taking over" {
    at(40, occupy_ports "server02"),
    expect.degraded("server02", { by = 45 }),
    at(60, crash_service "server01"),
    expect.serves("server01", { from = 70, to = 100 }),
    at(100, recover "server02"),
    expect.standby("server02", { at = 110 }),
    expect.never "a block",
}
