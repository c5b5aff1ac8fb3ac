-- On a busy server, new connections wait in the kernel's queue while the sessions are answered.
return scenario "a service that is merely slow is not full" {
    at(60, busy_sessions()),
    expect.not_logged "takes no new clients",
    expect.not_logged "restart in place",
    expect.moves { exactly = 0 },
    expect.never "a broken promise",
    ends(400),
}
