-- All ports respond, but the API reports that a required service is not running. SmarterMail is restarted in place.
return scenario "the API reports that a service is down" {
    set { failback = false },
    at(120, bring_down("server01", "api")),
    at(step("restart in place", { on = "server01" }), bring_up("server01", "api")),
    expect.logged "api ok → fail",
    expect.logged "restart in place on server01 begins",
    expect.active("server01", { by = 260 }),
    expect.never "a move",
    ends(400),
}
