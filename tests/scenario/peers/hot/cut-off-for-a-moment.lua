-- The active node loses etcd for long enough to stop, but its lease does not expire. It starts again with the same
-- epoch.
return scenario "cut off for a moment" {
    at(30.5, cut("server01", "store")),
    at(36, restore_link("server01", "store")),
    expect.logged "the service is stopped, and etcd still names this node as the owner",
    expect.serves("server01", { from = 41, to = 60 }),
    expect.not_logged "epoch 2",
    ends(60),
}
