-- The store forgets a grant before it has said a word of it. Who was granted the baton must not go
-- on with it: the first one that boots takes the same epoch once more.
return scenario "the store forgets a failover at once" {
    at(60,     crash "server01"),
    at(68.016, roll_back_store()),
    at(120,    recover "server01"),
    expect.blocked("epoch", { from = 75, to = 180 }),
    expect.never "two nodes serve",
    ends(180),
}
