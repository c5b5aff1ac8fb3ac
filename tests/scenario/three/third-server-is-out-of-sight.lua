-- The third server was seen stopped and then becomes unreachable. It can't have started the service by itself, so it
-- does not block a failover.
return scenario "the third server is unreachable" {
    set { restarts = 0, fence = "none", failback = false },
    at(60,  cut("controller", "server03")),
    at(120, crash_service "server01"),
    expect.serves("server02", { from = 145, to = 240 }),
    expect.moves { exactly = 1 },
    expect.never "a fence",
    ends(240),
}
