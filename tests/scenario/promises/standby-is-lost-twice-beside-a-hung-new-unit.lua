return scenario "while a new resource hangs in its start, the second loss of a standby sends a message too" {
    at(60, reload { edit = "add" }),
    at(60, slow_start("server01", "1h", "added.service")),
    at(100, crash "server02"),
    at(200, recover "server02"),
    at(600, crash "server02"),
    expect.never "a broken promise",
    ends(800),
}
