-- The file server is down, so both nodes lose the share. Nothing moves, since a move would only add an outage.
return scenario "the share is gone everywhere" {
    set { share_every = 5 },
    at(60,  lose_share()),
    at(400, restore_share()),
    expect.owner("server01", { from = 20, to = 500 }),
    expect.active("server01", { by = 440 }),
    expect.outage { at_most = 340 },
    expect.never "a move",
    expect.never "a block",
    ends(500),
}
