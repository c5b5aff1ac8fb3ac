-- The crash closes the service's connections, so Baton detects it at once. By default the first crash causes a restart
-- in place and the second a failover. Each outage is shorter than a second.
return scenario "the service dies and is noticed at once" {
    at(60.5,  crash_service "server01"),
    at(120.5, crash_service "server01"),
    expect.serves("server01", { from = 62, to = 120 }),
    expect.active("server02", { from = 122, to = 200 }),
    expect.outage { at_most = 1 },
    expect.moves { exactly = 1 },
    ends(200),
}
