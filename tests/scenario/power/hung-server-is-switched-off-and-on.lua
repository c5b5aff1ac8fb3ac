return scenario "a hung server is switched off, and on again after the failover, so it can take over later" {
    at(60, hang "server01"),
    expect.serves("server02", { by = 75 }),
    expect.logged("server01 is switched on again", { by = 85 }),
    expect.standby("server01", { by = 150 }),
    at(200, crash "server02"),
    expect.serves("server01", { by = 215 }),
}
