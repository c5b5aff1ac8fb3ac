-- The transaction that transfers ownership times out while it is still in flight. The old owner must never serve with
-- its old epoch again, whatever it reads from etcd meanwhile.
return scenario "the transfer of ownership arrives late" {
    at(30, failover { to = "server02" }),
    at(step("status", { on = "server01" }), slow("server01", "store", 2.3, { one_way = true })),
    at(31, restore_link("server01", "store")),
    expect.logged { "ownership may have passed to another node", "is granted ownership by the store, epoch 2" },
    expect.outage { at_most = 5 },
    ends(60),
}
