-- etcd runs on server01, so server02 loses its lease when it can't reach server01.
return scenario "the active node is cut off from the node with etcd" {
    running { "server01" },
    at(60, failover()),
    at(90, cut("server01", "server02")),
    expect.serves("server02", { from = 75, to = 90 }),
    expect.serves("server01", { from = 120, to = 150 }),
    expect.never "two nodes serve",
    ends(150),
}
