-- Only the link between the controller and the primary fails; clients still reach the primary. Without a fence the
-- primary keeps serving, and no action is needed when the link is restored.
return scenario "the controller can't reach the primary" {
    set { fence = "none" },
    at(60,  cut("controller", "server01"), cut("server01", "server02")),
    at(360, restore_link("controller", "server01"), restore_link("server01", "server02")),
    expect.serves("server01", { from = 10, to = 500 }),
    expect.outage { at_most = 0 },
    expect.blocked("unconfirmed", { from = 120, to = 359 }),
    expect.active("server01", { by = 400 }),
    expect.blocked("none", { from = 400, to = 500 }),
    expect.never "a move",
    ends(500),
}
