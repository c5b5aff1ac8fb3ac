return scenario "an agent that no status check has seen run proves no stop, so its service stays" {
    at(0, crash_loop "server01"),
    expect.logged "has never seen",
    expect.not_logged "is granted ownership, epoch 2",
    expect.never "a broken promise",
    ends(900),
}
