return scenario "after both machines were off, no message is owed for the time without a controller" {
    at(60, shut_down "server01"),
    at(130, shut_down "server02"),
    at(570, recover "server02"),
    expect.never "a broken promise",
    ends(900),
}
