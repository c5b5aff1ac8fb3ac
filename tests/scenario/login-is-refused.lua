-- An SSH key was removed from the active node, so Baton can't log in. Clients are still served, and nothing is moved or
-- fenced.
return scenario "the login is refused" {
    set { fence = "hook", failback = false },
    at(60, refuse_login "server01"),
    at(600, recover "server01"),
    expect.outage { at_most = 0 },
    expect.never "a fence",
    expect.moves { exactly = 0 },
    expect.active "server01",
    ends(700),
}
