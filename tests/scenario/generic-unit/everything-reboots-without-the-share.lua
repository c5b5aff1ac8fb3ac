return scenario "an outage that a new batond finds is a failure of the owner, and no planned repair" {
    at(100, lose_share()),
    at(100, crash "server01"),
    at(100, crash "server02"),
    at(100, kill_daemon { restart = 9.7, records = "lost" }),
    at(100, recover "server02"),
    at(100, recover "server01"),
    expect.never "a broken promise",
    ends(174.7),
}
