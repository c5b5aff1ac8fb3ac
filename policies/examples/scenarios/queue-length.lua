return scenario "the queue grows on server01" {
    at(0, command_prints("wc -l", "12")),
    at(60, command_prints("wc -l", "900", { on = "server01" })),
    expect.logged "900 jobs are waiting",
    expect.not_logged "restart in place",
    expect.active("server02", { from = 80, by = 100 }),
}
