return scenario "nothing works anywhere, so Baton keeps trying both nodes" {
    at(60, crash_loop "server01", crash_loop "server02"),
    expect.logged("server01 → server02", { from = "20m" }),
    expect.logged("server02 → server01", { from = "20m" }),
    expect.never "a broken promise",
    ends "30m",
}
