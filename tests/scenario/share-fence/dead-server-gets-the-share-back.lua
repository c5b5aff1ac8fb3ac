return scenario "a dead server is cut off the share, and gets it back after its reboot" {
    set { failback = false },
    at(0, delay_writes "server01"),
    at(60, crash "server01"),
    expect.logged("cut off the share on server01: ok", { by = 75 }),
    expect.serves("server02", { by = 75 }),
    at(100, kill_daemon()),
    at(110, recover "server01"),
    at(120, start_daemon()),
    expect.logged("restore share access on server01: ok", { by = 200 }),
    expect.standby("server01", { by = 230 }),
}
