return scenario "the status counts after the power-off of a dead server has failed" {
    at(0, fail_hook "fence"),
    at(60, crash "server01"),
    expect.serves("server02", { from = 82, to = 100 }),
}
