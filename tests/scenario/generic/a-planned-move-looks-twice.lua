-- Each request takes 0.05 s here, and each look is time in which nobody serves. One sees the service stopped, one
-- sees it run; what was known before the address went is not asked again.
return scenario "a planned move looks at the service twice" {
    at(30.5, failover { to = "server02" }),
    expect.active("server02", { by = 32 }),
    expect.outage { at_most = 0.32 },
    ends(40),
}
