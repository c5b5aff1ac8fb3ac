return scenario "a server that shuts down during a repair is not unrepaired" {
    set { fence = "hook", failback_after = 60 },
    at(30, slow_start("server01", 20), crash_service "server01"),
    at(45, shut_down "server01"),
    at(100, recover "server01"),
    expect.not_logged "is unrepaired",
    expect.active("server01", { at = 400 }),
    ends(400),
}
