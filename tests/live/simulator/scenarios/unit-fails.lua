return scenario "the unit fails, and its process keeps running" {
    at(3, fail_unit "server01"),
    expect.serves("server01", { at = 17 }),
    ends(17),
}
