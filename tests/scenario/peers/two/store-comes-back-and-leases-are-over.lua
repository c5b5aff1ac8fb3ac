-- etcd was down for a minute, and all leases have expired when it returns. The node that then takes the group finds the
-- service stopped everywhere.
return scenario "etcd returns after all leases have expired" {
    at(60,  lose_store()),
    at(120, restore_store_late()),
    expect.serves("nobody", { from = 69, to = 119 }),
    expect.outage { at_most = 90 },
    expect.serves("server01", { from = 180, to = 240 }),
    expect.never "two nodes serve",
    ends(240),
}
