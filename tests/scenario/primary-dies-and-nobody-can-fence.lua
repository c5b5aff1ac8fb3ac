-- An unreachable server may be dead or still running. Without a fence Baton keeps the service down, raises an alarm,
-- and continues automatically when the server is back.
return scenario "the primary dies, and there is no fence" {
    set { fence = "none", failback = false },
    at(60,  crash "server01"),
    at(400, recover "server01"),
    expect.blocked("unconfirmed", { from = 100, to = 399 }),
    expect.serves("nobody", { from = 61, to = 399 }),
    expect.never "a fence",
    expect.logged("confirm-stopped", { from = 60, to = 100 }),
    expect.outage { from = 440, to = 500, at_most = 0 },
    expect.blocked("none", { at = 440 }),
    expect.moves { at_most = 1 },
    ends(500),
}
