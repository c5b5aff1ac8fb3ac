-- An active node that serves well is not reset because a planned move could not stop it.
return scenario "a planned move does not stop the service" {
    at(50, refuse_stop "server01"),
    at(60, failover()),
    expect.not_logged "the watchdog switches",
    expect.serves("server01", { from = 130, to = 200 }),
    ends(200),
}
