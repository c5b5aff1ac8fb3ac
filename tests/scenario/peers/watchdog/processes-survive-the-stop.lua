-- The guardian kills what its stop has left, and syncs the share.
return scenario "processes survive the guardian's stop" {
    set { failback = false },
    at(50, survive_stop "server01"),
    at(50, delay_writes "server01"),
    at(60, hang_daemon "server01"),
    expect.serves("server02", { from = 90, to = 160 }),
    expect.not_logged "the watchdog switches",
    expect.never "two nodes serve",
    ends(160),
}
