-- The standby detects the lost share later than the active node. Its stale report of a healthy share must not cause a
-- move.
return scenario "the share is gone everywhere" {
    running { "server01" },
    at(300, lose_share "server01"),
    at(303, lose_share "server02"),
    expect.owner("server01", { from = 20, to = 450 }),
    ends(450),
}
