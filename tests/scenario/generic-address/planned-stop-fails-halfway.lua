-- The service has stopped when the stop of its address fails. The server is healthy, so it gets the service back.
return scenario "a planned stop that fails halfway is no reason for a fence" {
    set { fence = "hook", failback = false },
    at(50, action_fails("address.delete", { on = "server01" })),
    at(60, failover { to = "server02", reason = "kernel update" }),
    expect.serves("server01", { from = 200, to = 300 }),
    expect.never "a fence",
    ends(300),
}
