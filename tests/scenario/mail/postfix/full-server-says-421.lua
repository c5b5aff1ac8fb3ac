return scenario "a mail server that greets with its limit of connections is full" {
    at(60, refuse_sessions(), overload()),
    expect.logged("421 Too many concurrent", { from = 60, to = 95 }),
    expect.not_logged "restart in place",
    expect.moves { exactly = 0 },
    expect.never "a broken promise",
    ends(400),
}
