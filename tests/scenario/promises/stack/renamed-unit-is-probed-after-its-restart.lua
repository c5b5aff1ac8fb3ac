return scenario "the restart of a renamed unit waits for its probes" {
    at(70, reload { edit = "names" }),
    at(170, lose_backend("server01", "shop.service")),
    expect.moves { exactly = 1 },
    expect.never "a broken promise",
    ends "15m",
}
