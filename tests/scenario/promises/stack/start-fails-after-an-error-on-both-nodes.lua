return scenario "a node that no longer starts is no better than one that answers with errors" {
    at(80, lose_backend "server01", lose_backend "server02"),
    at(110, refuse_start "server02"),
    expect.moves { exactly = 2 },
    expect.never "a broken promise",
    ends "15m",
}
