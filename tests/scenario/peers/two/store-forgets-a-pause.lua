-- The old copy of the store knows of no pause. Nobody has resumed the group: it does not take the
-- copy's word for it, and holds on. A watch hears nothing of older revisions: the next read finds it.
return scenario "the store forgets a pause" {
    at(60,  pause { at = "server01", reason = "the cellar is under water" }),
    at(90,  roll_back_store()),
    at(150, resume { at = "server01", reason = "the store is the right one" }),
    expect.blocked("epoch", { from = 92, to = 149 }),
    expect.never "two nodes serve",
    expect.serves("server01", { from = 170, to = 200 }),
    ends(200),
}
