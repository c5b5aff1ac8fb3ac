-- batond lives, but the stop takes longer than the lease. A kill is enough, so there is no reset.
return scenario "the service stops more slowly than the lease ends" {
    set { failback = false },
    at(50, slow_stop("server01", 80)),
    at(60, cut("server01", "store")),
    expect.serves("server02", { from = 90, to = 160 }),
    expect.not_logged "the watchdog switches",
    expect.never "two nodes serve",
    ends(160),
}
