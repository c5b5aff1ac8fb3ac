return scenario "the standby can't start the service" {
    at(3, refuse_start "server02", failover()),
    expect.serves("server01", { at = 14 }),
    ends(14),
}
