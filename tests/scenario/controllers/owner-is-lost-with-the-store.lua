return scenario "the history can't name an active node that a restored store has forgotten" {
    at(70, roll_back_store()),
    at(80, kill_daemon { restart = 29.8, records = "lost" }),
    at(80, crash "server01"),
    expect.never "a broken promise",
    ends(200),
}
