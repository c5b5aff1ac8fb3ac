-- The target's lease is still alive, but its batond was killed, stopped or cut off a second ago. No kind of
-- planned move stops anything before the target has agreed.
return scenario "the target of a planned move does not agree" {
    at(60,  kill_daemon("server02", { restart = 20 })),
    at(61,  failover { at = "server01" }),
    at(120, hang_daemon "server02"),
    at(121, maintenance("server01", { at = "server01", reason = "disks" })),
    at(140, recover_daemon "server02"),
    at(180, cut("server02", "store")),
    at(181, failover { at = "server01", to = "server02", force = true, reason = "now" }),
    at(200, restore_link("server02", "store")),
    at(240, crash "server02"),
    at(241, failover { at = "server01" }),
    expect.logged "cancelled: nothing was stopped, because server02 did not agree to take over",
    expect.logged { "did not agree", "maintenance by", "did not agree", ": now", "did not agree", "did not agree" },
    expect.serves("server01", { from = 20, to = 300 }),
    expect.outage { at_most = 0 },
    expect.never "a move",
    ends(300),
}
