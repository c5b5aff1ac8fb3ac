-- The shop's page still fails after the restart of its database, so the same repair restarts the shop.
return scenario "the database crashes under a shop that does not reconnect" {
    at(10, connect_once("server01", "shop.service", "db.service")),
    at(60, crash_service("server01", "db.service")),
    expect.logged { "systemctl start db", "systemctl stop shop", "systemctl start shop" },
    expect.not_logged "restart in place failed",
    expect.never "a move",
    expect.outage { at_most = 6 },
    ends(200),
}
