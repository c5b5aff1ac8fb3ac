-- The transaction that passes the baton on is still on its way when it is given up. The active node does not
-- serve with that epoch any more, whatever the store says of it meanwhile.
return scenario "the pass comes late" {
    at(30, failover { to = "server02" }),
    at(step("status", { on = "server01" }), slow("server01", "store", 2.3, { one_way = true })),
    at(31, restore_link("server01", "store")),
    expect.logged { "the baton may have been passed on", "is granted the baton by the store, epoch 2" },
    expect.outage { at_most = 5 },
    ends(60),
}
