return scenario "a short loss of the link moves nothing" {
    at(60, lose_carrier "server01"),
    at(63.5, restore_carrier "server01"),
    at(121.1, lose_carrier "server01"),
    at(124.6, restore_carrier "server01"),
    expect.never "a move",
    expect.never "a command",
    expect.never "a broken promise",
    ends "4m",
}
