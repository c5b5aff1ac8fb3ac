return scenario "the crash of an agent's daemon is repaired before the next monitor action is due" {
    at(41, crash_service "server01"),
    expect.serves("server01", { from = 45, to = 80 }),
    expect.never "a move",
}
