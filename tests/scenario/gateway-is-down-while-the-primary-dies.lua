-- The gateway and the ping host are unreachable, so the controller may be isolated itself, and waits. When the gateway
-- responds again, the standby takes over from the dead primary.
return scenario "the gateway is down while the primary dies" {
    set { fence = "hook", failback = false },
    at(60,  cut("controller", "gateway")),
    at(120, crash "server01"),
    at(300, restore_link("controller", "gateway")),
    expect.owner("server01", { from = 20, to = 299 }),
    expect.serves("server02", { by = 340 }),
    expect.serves "server02",
    expect.moves { exactly = 1 },
    ends(400),
}
