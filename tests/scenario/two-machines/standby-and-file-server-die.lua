return scenario "without the controller, an outage of the file server resets the primary" {
    at(60, crash "server02"),
    at(120, cut("server01", "share")),
    expect.not_logged("the watcher resets", { by = 135 }),
    expect.logged("the watcher resets", { by = 144 }),
    ends(150),
}
