-- Two nodes could take the free lease. The higher-ranked one takes it, and the other waits.
return scenario "the best-ranked node takes a free lease" {
    set { failback = false },
    at(60,  crash "server01"),
    expect.serves("server02", { from = 85, to = 120 }),
    expect.standby("server03", { from = 20, to = 120 }),
    expect.moves { exactly = 1 },
    ends(120),
}
