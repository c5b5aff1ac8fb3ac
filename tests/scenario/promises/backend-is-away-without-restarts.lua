return scenario "with restarts at 0, a service that no move has helped is restarted" {
    set { restarts = 0 },
    at(60, lose_backend "server01", lose_backend "server02"),
    at(200, restore_backend "server01", restore_backend "server02"),
    expect.outage { at_most = "8m" },
    expect.never "a broken promise",
    ends "12m",
}
