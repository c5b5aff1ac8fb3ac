return scenario "somebody restarts the service slowly, and then an upgrade leaves it stopped" {
    at(3, slow_stop("server01", 4), restart_service("server01", 0)),
    at(12, upgrade_service("server01", 9)),
    expect.serves("server01", { at = 28 }),
    ends(28),
}
