return scenario "a hang is noticed while an edit waits for the next move" {
    at(60, reload { edit = "names" }),
    at(120, hang_service("server01", "db")),
    expect.outage { at_most = 60 },
    expect.never "a broken promise",
    ends "5m",
}
