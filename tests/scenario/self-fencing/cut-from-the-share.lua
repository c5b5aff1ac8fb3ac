return scenario "a node without its share is reset only after its stop has failed" {
    at(60, cut("share", "server01")),
    expect.not_logged("the watcher resets", { by = 120 }),
    expect.serves("server02", { by = 200 }),
}
