return scenario "a service that has been full before is left alone again" {
    at(30, open_sessions()),
    at(60, overload()),
    at(120, close_sessions()),
    at(125, open_sessions()),
    at(200, overload()),
    expect.active("server01", { from = 10, to = 480 }),
    expect.not_logged "restart in place",
    expect.never "a broken promise",
    ends(480),
}
