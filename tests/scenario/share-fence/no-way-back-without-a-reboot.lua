return scenario "a server that resumes with cached writes stays cut off until it has rebooted" {
    set { failback = false },
    at(0, delay_writes "server01"),
    at(60, hang "server01"),
    expect.serves("server02", { by = 75 }),
    at(100, recover "server01"),
    expect.logged("address on server01 is down", { by = 110 }),
    expect.logged("until it has rebooted", { by = 200 }),
    expect.not_logged("restore share access", { by = 600 }),
    expect.serves("server02", { from = 110, to = 700 }),
    at(600, crash "server01"),
    at(630, recover "server01"),
    expect.standby("server01", { by = 750 }),
}
