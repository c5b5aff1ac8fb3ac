-- etcd commits the transfer of ownership, but the old owner never receives the response.
return scenario "ownership is transferred, and the response is lost" {
    at(30, failover { to = "server02" }),
    at(step("grant", { on = "server02" }), cut("store", "server01", { one_way = true })),
    at(40, restore_link("store", "server01")),
    expect.logged "ownership may have passed to another node",
    expect.serves("server02", { from = 32, to = 60 }),
    expect.moves { exactly = 1 },
    ends(60),
}
