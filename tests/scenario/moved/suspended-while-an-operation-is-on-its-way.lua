-- The uptime of server02 stands still while it is suspended, so the deadline of the start has not passed on that node.
return scenario "a virtual machine is suspended while its start is on the way" {
    set { fence = "none", start_attempts = 1 },
    at(29,  action_late("service.start", 170, { on = "server02", times = 1 })),
    at(30,  failover { to = "server02" }),
    at(32,  hang "server02"),
    at(180, recover "server02"),
    expect.outage { at_most = 0, from = 215, to = 230 },
    expect.never "two nodes serve",
    ends(230),
}
