-- The shop finds its database again, and keeps running. The worker has no probe, so it follows.
return scenario "the database crashes under a shop that reconnects" {
    at(10, need_service("server01", "shop.service", "db.service")),
    at(60, crash_service("server01", "db.service")),
    expect.logged { "systemctl start db", "systemctl stop worker", "systemctl start worker" },
    expect.not_logged "systemctl stop shop",
    expect.not_logged "ip address del",
    expect.never "a move",
    expect.outage { at_most = 3 },
    ends(200),
}
