-- The address can't be removed from the primary, and there is no fence, so no other node gets the address.
return scenario "a stop fails, and there is no fence" {
    set { restarts = 0, fence = "none", failback = false },
    at(50, action_fails("address.delete", { on = "server01" })),
    at(60, crash_service "server01", refuse_start "server01"),
    expect.blocked("unconfirmed", { by = 130 }),
    expect.owner("server01", { from = 20, to = 240 }),
    expect.serves("nobody", { from = 61, to = 240 }),
    ends(240),
}
