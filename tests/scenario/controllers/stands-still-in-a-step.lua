-- The controller is suspended between the stop and the start of a restart. When it resumes, the other controller has
-- taken the group, so the start must not be sent.
return scenario "a step does not continue after its controller was suspended" {
    set { standby = "cold", restart_deadline = 120 },
    at(30, crash_service("server01", "postfix")),
    at(step("restart in place", { on = "server01", after = 0.04 }), hang "controller"),
    at(90, recover "controller"),
    expect.serves("server01", { from = 80, to = 150 }),
    expect.not_logged("server01: systemctl start ", { from = 80, to = 92 }),
    expect.not_logged("server01: systemctl stop ", { from = 80, to = 92 }),
    expect.not_logged("server01: systemctl kill ", { from = 80, to = 92 }),
    ends(150),
}
