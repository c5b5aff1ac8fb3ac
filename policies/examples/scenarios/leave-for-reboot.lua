return scenario "the service leaves on Sunday at 22:00, and returns after the reboot" {
    begins "2027-07-04 21:50",
    at(60, fail_probe("server01", "reboot")),
    at(1500, pass_probe("server01", "reboot")),
    expect.active("server01", { from = 30, to = 599 }),
    expect.active("server02", { from = 630, to = 1500 }),
    expect.active("server01", { from = 1500, by = 1700 }),
}
