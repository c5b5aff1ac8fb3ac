-- The active node's lease expired while etcd was down. The node takes the group again with the next epoch, without
-- stopping the service.
return scenario "etcd returns after the active node's lease has expired" {
    at(60,  lose_store()),
    at(120, restore_store_late()),
    expect.serves("server01", { from = 20, to = 180 }),
    expect.owner("server01", { from = 130, to = 180 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    ends(180),
}
