-- The standby is unhealthy, but the operator knows that its share is not needed. The move is refused without force.
-- With force and a reason it is made, and the policy does not undo it. A later failure on that node still causes a
-- failover.
return scenario "a forced failover" {
    set { restarts = 0, failback = false, share_every = 5 },
    at(50,  read_only_share "server02"),
    at(120, failover { to = "server02", reason = "the primary's fan is dying" }),
    at(180, failover { to = "server02", force = true, reason = "the share check is wrong" }),
    at(600, crash_service "server02"),
    expect.owner("server01", { from = 20, to = 179 }),
    expect.serves("server02", { from = 182, to = 599 }),
    expect.degraded("server02", { from = 190, to = 599 }),
    expect.serves("server01", { from = 620, to = 700 }),
    expect.outage { at_most = 15 },
    expect.moves { exactly = 2 },
    ends(700),
}
