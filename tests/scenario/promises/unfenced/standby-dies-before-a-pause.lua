return scenario "a dead standby is no longer clear after a pause" {
    at(30, crash "server02"),
    at(60, pause()),
    at(70, crash_service "server01"),
    at(100, resume()),
    expect.serves("nobody", { from = 71 }),
    expect.blocked "unconfirmed",
    expect.never "a broken promise",
    ends "15m",
}
