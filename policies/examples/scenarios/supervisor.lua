return scenario "the worker crashes, and can't be restarted" {
    at(60, crash_service("server01", "worker"), refuse_start("server01", "worker")),
    expect.active("server02", { by = 240 }),
}
