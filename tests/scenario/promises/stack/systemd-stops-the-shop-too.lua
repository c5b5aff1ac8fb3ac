-- The shop's unit requires the database, so systemd stops both. The same repair starts both again.
return scenario "the database crashes under a unit that requires it" {
    at(10, require_unit("server01", "shop.service", "db.service")),
    at(60, crash_service("server01", "db.service")),
    expect.logged { "systemctl stop db", "systemctl start db", "systemctl start shop", "systemctl start worker" },
    expect.not_logged("systemctl start worker", { from = 60, to = 60.8 }),
    expect.not_logged "restart in place failed",
    expect.never "a move",
    expect.outage { at_most = 2 },
    ends(200),
}
