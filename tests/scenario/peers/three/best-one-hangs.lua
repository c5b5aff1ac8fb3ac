-- batond hangs on the best-ranked standby while its lease is valid. The next node takes over after its own delay.
return scenario "batond hangs on the node that should take over" {
    set { failback = false },
    at(60,  crash "server01"),
    at(61,  hang_daemon "server02"),
    at(120, recover_daemon "server02"),
    expect.serves("server03", { from = 100, to = 180 }),
    expect.never "two nodes serve",
    ends(180),
}
