return scenario "a package manager that has not stopped the service delays no repair" {
    at(30, lock_packages "server01"),
    at(40, terminate_service "server01"),
    expect.serves("server01", { from = 55, to = 100 }),
    expect.never "a move",
}
