-- The service crashes on the preferred server and can't start there. The standby stays healthy. Each failback attempt
-- costs seconds of outage, so the attempts back off.
return scenario "one server is broken, and the other is healthy" {
    at(60, crash_service "server01", refuse_start "server01"),
    expect.outage { at_most = 60 },
    ends(7200),
}
