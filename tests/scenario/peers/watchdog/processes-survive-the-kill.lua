-- The machine is reset before another node can get the lease.
return scenario "processes survive the guardian's kill" {
    set { failback = false },
    at(50, survive_kill "server01"),
    at(60, hang_daemon "server01"),
    expect.serves("server02", { from = 90, to = 160 }),
    expect.logged "the watchdog switches server01 off",
    expect.never "two nodes serve",
    ends(160),
}
