-- The probes of a calm group are rare. The first failure on one server ends that on all, so that Baton sees a common
-- fault as such. The standby's restart puts the probes of the two servers out of step.
return scenario "a common fault is found between quiet probes" {
    at(41, restart_service("server02", 3, "postfix")),
    at(100, break_service "server01", break_service "server02"),
    expect.degraded("server01", { by = 133 }),
    expect.degraded("server02", { by = 133 }),
    expect.never "a command",
    ends(200),
}
