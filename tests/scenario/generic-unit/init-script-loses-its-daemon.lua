return scenario "the death of an init script's daemon is noticed, although the status is cached and no probe fails" {
    at(60, lose_daemon "server01"),
    expect.serves("server01", { from = 75, to = 100 }),
    expect.never "a move",
}
