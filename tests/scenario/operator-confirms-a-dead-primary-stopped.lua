-- A technician unplugs the primary and runs confirm-stopped. The standby takes over at once, and the repaired primary
-- later rejoins as a standby.
return scenario "an operator confirms that a dead primary is stopped" {
    set { fence = "none", failback = false },
    at(60,  crash "server01"),
    at(180, confirm_stopped("server01", { reason = "the plug is pulled" })),
    at(600, recover "server01"),
    expect.blocked("unconfirmed", { from = 100, to = 179 }),
    expect.active("server02", { from = 200, to = 700 }),
    expect.serves("server02", { from = 200, to = 700 }),
    expect.standby("server01", { by = 640 }),
    expect.moves { exactly = 1 },
    ends(700),
}
