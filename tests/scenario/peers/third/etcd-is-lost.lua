return scenario "etcd is lost, and the service goes on by failsafe" {
    at(60, lose_store()),
    at(600, restore_store()),
    expect.serves("server01", { from = 20, to = 660 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    ends(660),
}
