return scenario "the active node shuts down" {
    at(5, shut_down "server01"),
    expect.serves("server02", { at = 22 }),
    ends(22),
}
