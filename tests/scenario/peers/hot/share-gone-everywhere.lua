-- The standby notices it later than the active node. Its old report of a good share is no reason to move.
return scenario "the share is gone everywhere" {
    running { "server01" },
    at(300, lose_share "server01"),
    at(303, lose_share "server02"),
    expect.owner("server01", { from = 20, to = 450 }),
    ends(450),
}
