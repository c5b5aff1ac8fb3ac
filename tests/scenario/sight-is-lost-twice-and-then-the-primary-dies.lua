-- The monitor loses sight of the primary, twice, and would have moved the service. Then that dies, and
-- a technician says so: it moves then, as if nothing had been.
return scenario "sight is lost twice, and then the primary dies" {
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
