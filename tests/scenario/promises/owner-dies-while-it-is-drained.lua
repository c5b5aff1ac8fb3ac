return scenario "the active node dies on its way into maintenance, and is fenced" {
    at(50, slow_stop("server01", 30)),
    at(60, maintenance "server01"),
    at(65, crash "server01"),
    expect.serves("server02", { from = 100 }),
    expect.never "a broken promise",
    ends "5m",
}
