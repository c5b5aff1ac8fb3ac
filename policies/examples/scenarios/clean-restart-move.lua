return scenario "neither cleaning nor a restart makes room" {
    at(60, fail_probe("server01", "space")),
    expect.logged { "delete old logs", "restart in place", "stop forum.service", "restart in place failed",
        "failover begins" },
    expect.active("server02", { by = 200 }),
}
