return scenario "working sessions hold the repair of a hung listener for less than two minutes" {
    at(30, forked_sessions()),
    at(60, hang_service "server01"),
    expect.logged "hold few_sessions",
    expect.not_logged "is full",
    expect.not_logged("restart in place", { from = 0, to = 150 }),
    expect.logged("restart in place", { by = 175 }),
    expect.serves "server01",
    expect.never "a broken promise",
    ends(400),
}
