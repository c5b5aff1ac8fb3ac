-- Only the active node loses its link to etcd. The other peers consent, and promise not to take the group although its
-- lease has expired, so the service stays.
return scenario "the active node can't reach etcd, and all peers consent" {
    at(60,  cut("server01", "store")),
    at(200, restore_link("server01", "store")),
    expect.serves("server01", { from = 20, to = 260 }),
    expect.owner("server01", { from = 230, to = 260 }),
    expect.outage { at_most = 0 },
    expect.never "two nodes serve",
    ends(260),
}
