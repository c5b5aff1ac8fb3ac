-- A listener alone resets no machine, but one that outlives the lease does.
return scenario "the service runs outside its unit when the lease is lost" {
    set { failback = false },
    at(50, run_outside_unit "server01"),
    at(150, hang_daemon "server01"),
    expect.not_logged("the watchdog switches", { to = 150 }),
    expect.logged("the watchdog switches server01 off", { from = 150 }),
    expect.serves("server02", { from = 190 }),
    expect.never "two nodes serve",
    ends(240),
}
