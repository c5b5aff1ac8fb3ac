-- batond was killed during a start. That start may continue until its deadline, so the node can't be confirmed stopped
-- before then. A planned move is refused meanwhile, without an outage.
return scenario "a planned move soon after an interrupted start" {
    set { failback = false },
    at(60, failover { to = "server02", reason = "update" }),
    at(step("start", { on = "server02" }), kill_daemon { restart = 1, records = "kept" }),
    at(66, failover { to = "server01", reason = "back" }),
    expect.outage { from = 65.5, to = 200, at_most = 3 },
    ends(200),
}
