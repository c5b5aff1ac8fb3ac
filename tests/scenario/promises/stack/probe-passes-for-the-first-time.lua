return scenario "a probe's first pass does not make its earlier failures count" {
    at(0.2, restart_service("server01", 10, "shop.service")),
    expect.never "a move",
    expect.never "a broken promise",
    ends "1m",
}
