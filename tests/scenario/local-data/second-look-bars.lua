return scenario "a file that is still open two minutes later prevents the failover" {
    running {},
    at(0, local_data(), shared_data(), command_prints("local_files", "open 1 /var/lib/app/data\n")),
    expect.standby("server02", { from = 40, to = 120 }),
    expect.degraded("server02", { from = 170, to = 300 }),
    ends(300),
}
