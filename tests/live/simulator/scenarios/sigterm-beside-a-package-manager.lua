return scenario "the service gets SIGTERM while a package manager waits at its prompt" {
    at(3, lock_packages "server01", terminate_service "server01"),
    expect.serves("server01", { at = 12 }),
    ends(12),
}
