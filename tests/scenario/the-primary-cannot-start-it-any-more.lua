-- The service crashes on the preferred server and can't start there. The standby stays healthy.
return scenario "one server is broken, and the other is healthy" {
    at(60, crash_service "server01", refuse_start "server01"),
    expect.outage { at_most = 60 },
    expect.never "a failback",
    ends(7200),
}
