return scenario "repeated stalls of etcd do not prevent a failover" {
    set { failback = false },
    running { "server02" },
    at(40, crash "server02"),
    at(60, lose_store()), at(65, restore_store()),
    at(90, lose_store()), at(95, restore_store()),
    at(120, lose_store()), at(125, restore_store()),
    expect.serves("server01", { by = 118 }),
    ends(130),
}
