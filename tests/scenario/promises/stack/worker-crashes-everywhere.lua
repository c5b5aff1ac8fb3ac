return scenario "a worker in a crash loop on every node does not keep the database moving" {
    at(60, crash_loop("server01", "worker.service"), crash_loop("server02", "worker.service")),
    at(60, crash_loop("server03", "worker.service")),
    expect.not_logged("stop db.service", { from = "5m" }),
    expect.never "a broken promise",
    ends "15m",
}
