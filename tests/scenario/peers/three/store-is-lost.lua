-- With failsafe, etcd is down, but all other peers promise not to start the service. The active node keeps serving for
-- an hour, and owns the group again when etcd is back.
return scenario "etcd is down, and all peers consent" {
    at(60,  lose_store()),
    at(3660, restore_store()),
    expect.serves("server01", { from = 20, to = 3720 }),
    expect.active("server01", { from = 20, to = 3720 }),
    expect.owner("server01", { from = 3690, to = 3720 }),
    expect.logged("failsafe", { from = 60, to = 70 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    expect.never "two nodes serve",
    ends(3720),
}
