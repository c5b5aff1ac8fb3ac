return scenario "the dead owner is fenced when the rescued instance fails" {
    at(110, kill_daemon { restart = 140 }, crash "server01"),
    at(180, rescue "server03"),
    at(280, crash_service("server03", "worker.service")),
    expect.serves("server03", { from = 330 }),
    expect.never "a broken promise",
    ends "8m",
}
