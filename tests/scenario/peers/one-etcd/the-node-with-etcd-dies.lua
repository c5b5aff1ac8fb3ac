-- etcd dies with server01, so server02 can't take over until server01 is back.
return scenario "the node with the only etcd dies" {
    running { "server01" },
    at(60,  crash "server01"),
    at(300, recover "server01"),
    expect.serves("nobody", { from = 61, to = 300 }),
    expect.serves("server01", { from = 400, to = 420 }),
    ends(420),
}
