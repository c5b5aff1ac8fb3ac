return scenario "the third machine and the active node die" {
    at(60, lose_store(), crash "server01"),
    at(200, restore_store()),
    expect.serves("nobody", { from = 61, to = 200 }),
    expect.serves("server02", { from = 250, to = 300 }),
    ends(300),
}
