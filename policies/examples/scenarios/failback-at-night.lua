return scenario "the service moves back at 22:00, not ten minutes after the repair" {
    begins "2027-07-01 21:30",
    at(60, shut_down "server01"),
    at(180, recover "server01"),
    expect.active("server02", { from = 120, to = 1799 }),
    expect.active("server01", { from = 1800, by = 1830 }),
}
