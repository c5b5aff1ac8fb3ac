return scenario "a failed power-off of a hung server starts nothing" {
    at(0, fail_hook "fence"),
    at(60, hang "server01"),
    expect.not_logged("server02 is granted", { from = 60, to = 200 }),
    ends(200),
}
