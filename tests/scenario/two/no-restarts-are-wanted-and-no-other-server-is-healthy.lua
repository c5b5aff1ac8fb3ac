-- Restarts in place are disabled, and the standby has no share when the service crashes. No node can take over, so the
-- service is still started on the same node.
return scenario "no restarts are wanted, and no other server is healthy" {
    set { restarts = 0 },
    at(20,  lose_share "server02"),
    at(100, crash_service "server01"),
    expect.serves("server01", { from = 140, to = 1000 }),
    expect.never "a move",
    ends(1000),
}
