return scenario "no promise covers a fault that no check can see" {
    at(60, cut("client", "server01")),
    expect.never "a move",
    expect.never "a broken promise",
    ends "15m",
}
