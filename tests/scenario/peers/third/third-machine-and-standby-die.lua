-- The active node can't distinguish this from being isolated itself. Of three etcd members, two are down.
return scenario "the third machine and the standby die" {
    at(60, lose_store(), crash "server02"),
    at(200, restore_store()),
    expect.serves("nobody", { from = 75, to = 200 }),
    expect.serves("server01", { from = 250, to = 300 }),
    ends(300),
}
