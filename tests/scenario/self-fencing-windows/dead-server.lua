return scenario "a dead server is replaced within 35 s, and not before its lease has ended" {
    at(60.01, crash "server01"),
    expect.not_logged("server02 is granted ownership", { by = 88 }),
    expect.serves("server02", { by = 95 }),
}
