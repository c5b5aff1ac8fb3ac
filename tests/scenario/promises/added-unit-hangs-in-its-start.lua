return scenario "a new resource whose start hangs holds up neither a restart nor a move" {
    at(60, reload { edit = "add" }),
    at(60, slow_start("server01", "1h", "added.service"), slow_start("server02", "1h", "added.service")),
    at(70, crash_service("server01", "shop.service")),
    at(120, failover()),
    expect.outage { at_most = 10 },
    expect.moves { exactly = 1 },
    expect.never "a broken promise",
    ends "10m",
}
