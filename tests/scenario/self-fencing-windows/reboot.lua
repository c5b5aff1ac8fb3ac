return scenario "a reboot ends the watcher, and the service is covered again afterwards" {
    set { failback = false },
    at(60, shut_down "server01"),
    at(200, recover "server01"),
    at(300, crash "server02"),
    expect.serves("server02", { by = 100 }),
    expect.serves("server01", { from = 340, to = 400 }),
}
