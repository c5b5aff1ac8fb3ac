return scenario "a unit that is added beside a renamed one, and does not start, moves nothing" {
    at(60, reload { set = { units = "data db2 extra" } }),
    at(61, refuse_start("server01", "extra"), refuse_start("server02", "extra")),
    at(100, restart()),
    expect.moves { exactly = 0 },
    expect.serves("server01", { from = 110, to = 600 }),
    expect.never "a broken promise",
    ends(600),
}
