return scenario "the service hangs at a reload" {
    set { restarts = 0 },
    at(61, hang_service("server01", "db"), reload()),
    expect.serves("server02", { from = 240 }),
}
