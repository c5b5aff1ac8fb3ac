return scenario "a server that somebody else has switched off is replaced, and stays off" {
    at(60, crash "server01"),
    expect.serves("server02", { by = 72 }),
    expect.degraded("server01", { from = 80, to = 300 }),
}
