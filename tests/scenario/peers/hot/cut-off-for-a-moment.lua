-- Long enough to stop, not long enough to lose the baton: the active node starts again, with the same epoch.
return scenario "cut off for a moment" {
    at(30.5, cut("server01", "store")),
    at(36, restore_link("server01", "store")),
    expect.logged "it is stopped, and the store still names this node",
    expect.serves("server01", { from = 41, to = 60 }),
    expect.not_logged "epoch 2",
    ends(60),
}
