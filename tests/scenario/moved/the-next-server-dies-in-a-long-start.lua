-- The target of a failover crashes during a slow start. It is fenced without waiting for the start to time out.
return scenario "the next server dies in a long start" {
    set { fence = "hook", failback = false, restarts = 0 },
    at(50, action_slow("service.start", 25, { on = "server02" })),
    at(60, crash_service "server01"),
    at(step("start", { on = "server02", after = 1 }), crash "server02"),
    expect.serves("server01", { from = 90, to = 200 }),
    ends(200),
}
