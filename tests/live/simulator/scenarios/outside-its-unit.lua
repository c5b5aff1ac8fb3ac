return scenario "the service runs outside its unit for a while" {
    set { restarts = 0 },
    at(3, run_outside_unit "server01"),
    at(13, end_outside_unit "server01"),
    expect.serves("server02", { at = 22 }),
    ends(22),
}
