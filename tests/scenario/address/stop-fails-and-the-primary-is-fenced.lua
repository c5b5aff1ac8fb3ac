-- The service has crashed, and the address can't be removed from the primary, so the primary is fenced.
return scenario "a stop fails and the primary is fenced" {
    set { restarts = 0, fence = "hook", failback = false },
    at(50, action_fails("address.delete", { on = "server01" })),
    at(60, crash_service "server01", refuse_start "server01"),
    expect.logged("hook fence", { from = 60, to = 130 }),
    expect.serves("server02", { by = 130 }),
    expect.serves "server02",
    expect.moves { exactly = 1 },
    ends(240),
}
