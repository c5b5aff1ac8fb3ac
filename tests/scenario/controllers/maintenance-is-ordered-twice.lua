return scenario "a second order without a time keeps the end of a maintenance that is about to begin" {
    at(87.1, maintenance("server01", { ends = 200 })),
    at(87.6, maintenance "server01"),
    expect.degraded("server01", { from = 120, to = 199 }),
    expect.logged("maintenance has reached its planned end time", { from = 199, to = 201 }),
    expect.never "a broken promise",
    ends(340),
}
