return scenario "the active node dies, and the other one takes over" {
    at(60, crash "server01"),
    expect.serves("server02", { from = 75, to = 150 }),
    ends(150),
}
