-- Only the active node loses its link to etcd. It stops before its lease expires, and then the standby takes over.
return scenario "the active node can't reach etcd" {
    set { failback_after = 60 },
    at(60,  cut("server01", "store")),
    at(200, restore_link("server01", "store")),
    expect.serves("server02", { from = 85, to = 240 }),
    expect.active("server01", { by = 330 }),
    expect.outage { at_most = 20 },
    expect.moves { exactly = 2 },
    expect.never "two nodes serve",
    ends(360),
}
