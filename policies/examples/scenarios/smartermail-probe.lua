return scenario "the virus scanner stops on win01" {
    at(60, command_prints("Get-Service ClamD", "False", { on = "win01", code = 3 })),
    expect.logged { "scanner failed", "restart in place", "failover begins" },
    expect.active("win02", { by = 240 }),
}
