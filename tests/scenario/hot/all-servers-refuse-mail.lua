-- The standby's restart puts the quiet probes of the two servers out of step, so that one acceptance is out of date.
return scenario "a refusal by all servers is a warning, until one of them accepts" {
    set { fall = 1 },
    at(41, restart_service("server02", 3, "postfix")),
    at(100, refuse_mail("server01", "postfix"), refuse_mail("server02", "postfix")),
    expect.logged("smtp passes, but takes no mail: \"451 4.7.1", { by = 130 }),
    expect.not_logged("smtp ok → fail", { from = 100, to = 300 }),
    expect.active("server01", { from = 100, to = 300 }),
    at(300, recover_service "server02"),
    expect.serves("server02", { by = 400 }),
    ends(400),
}
