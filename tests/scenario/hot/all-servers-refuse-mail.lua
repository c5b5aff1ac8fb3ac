-- The standby's restart puts the quiet probes of the two servers out of step, so that one acceptance is out of date.
return scenario "a refusal by all servers is an outage, and moves nothing until one of them accepts" {
    at(41, restart_service("server02", 3, "postfix")),
    at(100, refuse_mail("server01", "postfix"), refuse_mail("server02", "postfix")),
    expect.degraded("server01", { from = 130, to = 300 }),
    expect.owner("server01", { from = 100, to = 300 }),
    expect.not_logged("restart in place", { from = 100, to = 300 }),
    at(300, recover_service "server02"),
    expect.serves("server02", { by = 450 }),
    expect.never "a broken promise",
    ends(450),
}
