-- The price "unrepaired node": the faults of two nodes try server02 once each, although they have the same cause.
return scenario "three nodes lose their gateway" {
    at(60, cut("server02", "gateway")),
    at(150, failover { to = "server03" }),
    at(160, cut("server01", "gateway"), cut("server03", "gateway"), jam_service("server02", "db.service")),
    at(250, restore_link("server02", "gateway")),
    expect.serves("server01", { from = 1300 }),
    expect.never "a broken promise",
    ends(1800),
}
