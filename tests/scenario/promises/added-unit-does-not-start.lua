return scenario "a resource that has never worked moves nothing, and holds up no failover" {
    at(60, reload { edit = "add" }),
    at(60, refuse_start("server01", "added.service"), refuse_start("server02", "added.service")),
    at(120, kill_daemon { restart = 5 }),
    at(300, crash "server01"),
    expect.outage { at_most = 0, to = 299 },
    expect.active("server02", { from = 320 }),
    expect.never "a broken promise",
    ends "8m",
}
