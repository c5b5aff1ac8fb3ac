-- The active node's requests reach etcd, but the responses are lost. The node can't know that its lease was renewed, so
-- it stops. It then lets the lease expire, so that another node can take over.
return scenario "the responses of etcd are lost" {
    at(60,  cut("store", "server01", { one_way = true })),
    at(200, restore_link("store", "server01")),
    expect.serves("nobody", { from = 69, to = 70 }),
    expect.serves("server02", { from = 85, to = 300 }),
    expect.never "two nodes serve",
    ends(300),
}
