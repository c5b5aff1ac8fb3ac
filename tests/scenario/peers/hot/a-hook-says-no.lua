-- A before-move hook keeps the service where it is.
return scenario "a hook vetoes a move" {
    at(30, veto(), failover { to = "server02" }),
    expect.logged "cancelled: vetoed by a before-move hook",
    expect.never "a move",
    expect.outage { at_most = 0 },
    ends(60),
}
