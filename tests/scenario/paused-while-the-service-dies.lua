-- The service stops while the group is paused. Baton reports this and takes no action. After the resume it checks the
-- nodes again and starts the service.
return scenario "the group is paused while the service dies" {
    set { restarts = 0, failback = false },
    at(50,  pause { reason = "patch day" }),
    at(60,  crash_service "server01"),
    at(300, resume()),
    expect.owner("server01", { from = 20, to = 299 }),
    expect.serves("nobody", { from = 61, to = 299 }),
    expect.outage { from = 345, to = 420, at_most = 0 },
    expect.moves { at_most = 1 },
    ends(420),
}
