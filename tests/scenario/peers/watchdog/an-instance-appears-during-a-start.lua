-- The node that has passed the lease reports a listener while the target starts the first of two services.
return scenario "an unexpected instance interrupts the start on a peer" {
    set { failback = false },
    at(50, slow_start("server02", 30, "dovecot")),
    at(60, failover()),
    at(70, run_outside_unit("server01", "postfix")),
    expect.logged("server01 might be running the service", { from = 70, by = 75 }),
    expect.not_logged("start postfix", { from = 60, to = 120 }),
    at(120, crash "server01"),
    expect.serves("server02", { from = 170 }),
    ends(180),
}
