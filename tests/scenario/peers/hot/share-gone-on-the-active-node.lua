-- The active node moves the service only to a node whose share probe has passed since its own failed. The standby must
-- publish that result although its state has not changed.
return scenario "the share is gone on the active node" {
    running { "server01" },
    at(300, lose_share "server01"),
    expect.serves("server02", { from = 400, to = 420 }),
    ends(420),
}
