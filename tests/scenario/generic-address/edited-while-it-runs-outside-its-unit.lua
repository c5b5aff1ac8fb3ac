return scenario "a changed unit is not started beside a process on its port" {
    at(50, run_outside_unit "server01"),
    at(60, reload { edit = "commands" }),
    expect.blocked("unconfirmed", { from = 59, to = 100 }),
    expect.not_logged "start added resources",
    ends(100),
}
