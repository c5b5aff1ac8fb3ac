-- The controller loses its link to the primary twice, and each failover is blocked. Then the primary crashes, and an
-- operator confirms that it is stopped. The earlier attempts must not delay the failover.
return scenario "the link to the primary fails twice, and then the primary dies" {
    set { fence = "none", failback = false },
    at(60,  cut("controller", "server01")),
    at(180, restore_link("controller", "server01")),
    at(360, cut("controller", "server01")),
    at(480, restore_link("controller", "server01")),
    at(660, crash "server01"),
    at(780, confirm_stopped("server01", { reason = "the plug is pulled" })),
    expect.active("server02", { from = 800, to = 900 }),
    expect.moves { exactly = 1 },
    ends(900),
}
