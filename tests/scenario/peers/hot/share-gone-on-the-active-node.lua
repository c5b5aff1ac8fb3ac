-- The active node moves only to a node that has passed the share's probe since its own failed. Nothing
-- changes on that node, and it must publish that observation all the same.
return scenario "the share is gone on the active node" {
    running { "server01" },
    at(300, lose_share "server01"),
    expect.serves("server02", { from = 400, to = 420 }),
    ends(420),
}
