-- The status check that confirms the stop of the old primary is seconds late. No node may start before it returns.
return scenario "a status check returns late" {
    set { restarts = 0, failback = false },
    at(60, refuse_start "server01", crash_service "server01"),
    at(step("status", { on = "server01" }), postpone(3)),
    expect.serves("server02", { from = 90, to = 200 }),
    expect.outage { at_most = 20 },
    expect.moves { exactly = 1 },
    ends(200),
}
