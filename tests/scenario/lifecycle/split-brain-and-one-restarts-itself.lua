return scenario "an automatic restart during an existing split brain is not blamed on Baton" {
    running { "server01", "server02" },
    at(0, slow_start("server01", 45)),
    at(20, crash_loop "server01"),
    at(30, recover_service "server01"),
    expect.blocked "split-brain",
    ends(90),
}
