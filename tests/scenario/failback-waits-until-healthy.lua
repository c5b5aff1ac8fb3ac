-- The old primary boots without its share. Neither the policy nor an operator can move the service to it until the
-- share is back.
return scenario "the failback waits until the server is healthy" {
    set { fence = "hook", failback_after = 60, share_every = 5 },
    at(60,  crash "server01"),
    at(200, lose_share "server01", recover "server01"),
    at(300, failback()),
    at(400, restore_share "server01"),
    expect.serves("server02", { from = 95, to = 440 }),
    expect.degraded("server01", { from = 230, to = 400 }),
    expect.active("server01", { by = 520 }),
    expect.moves { exactly = 2 },
    ends(560),
}
