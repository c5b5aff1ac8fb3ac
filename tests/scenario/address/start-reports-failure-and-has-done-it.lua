-- The command adds the address, but exits with an error. The address must be removed or kept, and only one node may
-- have it.
return scenario "a start takes effect, but reports a failure" {
    set { restarts = 0, failback = false },
    at(50, action_denies("address.add", { on = "server02", times = 1 })),
    at(60, crash_service "server01", refuse_start "server01"),
    expect.serves("server02", { by = 120 }),
    expect.active("server02", { at = 240 }),
    expect.serves "server02",
    ends(240),
}
