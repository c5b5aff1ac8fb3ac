return scenario "a failed start is not blamed on a probe that the restart has cured" {
    at(30, reload { edit = "add" }),
    at(60, refuse_start("server01", "added.service"), refuse_start("server02", "added.service")),
    at(100, kill_daemon { restart = 60 }),
    at(120, hang_service("server01", "shop.service")),
    expect.moves { exactly = 1 },
    expect.never "a broken promise",
    ends "5m",
}
