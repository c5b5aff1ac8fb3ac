return scenario "a service that has started without its backend is restarted" {
    at(60, lose_backend "server01", lose_backend "server02"),
    at(400, restore_backend "server01", restore_backend "server02"),
    expect.outage { at_most = "13m" },
    expect.moves { exactly = 1 },
    expect.never "a broken promise",
    ends "20m",
}
