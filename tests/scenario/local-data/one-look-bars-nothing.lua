return scenario "a file that one check has seen open prevents no failover" {
    running {},
    at(0, local_data(), shared_data(), command_prints("local_files", "open 1 /var/lib/app/upload\n")),
    at(60, command_prints("local_files", "open 2 /var/lib/app/next\n")),
    at(200, crash "server01"),
    expect.active("server02", { from = 260, to = 300 }),
    ends(300),
}
