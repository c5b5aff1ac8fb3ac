return scenario "a changed probe that never passes moves nothing" {
    set { restarts = 0 },
    at(61, hang_service("server01", "db"), reload { set = { port = 5433 } }),
    expect.never "a move",
    ends(300),
}
