return scenario "a clean shutdown disarms" {
    at(60, shut_down "server01"),
    expect.serves("server02", { by = 75 }),
    expect.not_logged "the watcher resets",
    ends(200),
}
