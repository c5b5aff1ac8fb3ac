-- The failback fails during the start on the primary. The service returns to the standby, and the next attempt follows
-- after a back-off.
return scenario "a failed failback backs off" {
    set { restarts = 0, fence = "hook", failback_after = 60 },
    at(60,  crash_service "server01"),
    at(step("grant", { on = "server01" }), hang "server01"),
    at(400, recover "server01"),
    expect.serves("server02", { by = 300 }),
    expect.serves("server01", { by = 600 }),
    ends(600),
}
