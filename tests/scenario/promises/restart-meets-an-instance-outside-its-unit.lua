return scenario "a restart that fails beside an instance outside the unit moves nothing" {
    at(35, run_outside_unit "server01", restart()),
    expect.moves { exactly = 0 },
    expect.never "a broken promise",
    ends "5m",
}
