-- The share is unavailable on the primary for one probe. A slow disk must not count as a failure.
return scenario "the share is briefly unavailable" {
    set { share_every = 5 },
    at(60, lose_share "server01"),
    at(68, restore_share "server01"),
    expect.active("server01", { from = 20, to = 200 }),
    expect.outage { at_most = 8 },
    expect.never "a move",
    ends(200),
}
