return scenario "a node that has just opened the service's port keeps it when the last unit fails there too" {
    at(80, uninstall_service("server03", "db.service")),
    at(120, uninstall_service("server01", "worker.service")),
    at(120, uninstall_service("server02", "worker.service")),
    at(120, uninstall_service("server03", "worker.service")),
    at(240, hang_disk "server01"),
    at(240, hang_disk "server02"),
    at(350, recover "server02"),
    at(440, allow_start_stop("server03", "db.service")),
    at(440, recover "server01"),
    expect.never "a broken promise",
    ends(600),
}
