return scenario "a limit that hits only the controller moves nothing" {
    at(60, greylist "server01"),
    expect.active("server01", { from = 60, to = 300 }),
    expect.never "a move",
    ends(300),
}
