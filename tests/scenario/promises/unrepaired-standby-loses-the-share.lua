return scenario "an old mark hides no new fault from the messages" {
    at(60, refuse_start "server01", crash_service "server01"),
    at(100, allow_start_stop "server01"),
    at(400, lose_share "server01"),
    expect.never "a broken promise",
    ends "12m",
}
