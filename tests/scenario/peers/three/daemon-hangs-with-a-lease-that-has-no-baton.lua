-- The active node's lease expired in failsafe mode. It reconnects to etcd and gets a new lease, but batond hangs before
-- it binds the group to that lease. The guardian must not rely on the new lease: it stops the service before a peer's
-- promise expires.
return scenario "batond hangs before it binds the group to its new lease" {
    at(10, cut("server01", "store")),
    at(71, restore_link("server01", "store")),
    at(74.038, hang_daemon "server01"),
    expect.serves("server01", { from = 10, to = 74 }),
    expect.never "two nodes serve",
    expect.active("server02", { by = 110 }),
    ends(130),
}
