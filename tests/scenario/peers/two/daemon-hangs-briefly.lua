-- batond hangs for less than its lease time, which must have no effect.
return scenario "the active node's batond hangs briefly" {
    at(60,  hang_daemon "server01"),
    at(62,  recover_daemon "server01"),
    expect.active("server01", { from = 20, to = 120 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    ends(120),
}
