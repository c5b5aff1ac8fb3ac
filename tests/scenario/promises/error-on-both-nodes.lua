return scenario "both nodes answer with errors: one move, and then only restarts in place" {
    at(60, break_service "server01", break_service "server02"),
    expect.moves { exactly = 1 },
    expect.never "a broken promise",
    ends "40m",
}
