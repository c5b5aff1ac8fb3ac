return scenario "an old move in a restored store blocks the group, and breaks no promise" {
    at(110, drill()),
    at(200, roll_back_store()),
    at(278, crash "server01"),
    at(280, kill_daemon { restart = 62 }),
    expect.logged { "got epoch 3 from another controller" },
    expect.never "a broken promise",
    ends(350),
}
