-- Restarts in place are switched off, for a move is quicker. The standby lacks the share when the service dies: there
-- is no place to move to, and the service is started where it is.
return scenario "no restarts are wanted, and no other server is healthy" {
    set { restarts = 0 },
    at(20,  lose_share "server02"),
    at(100, crash_service "server01"),
    expect.serves("server01", { from = 140, to = 1000 }),
    expect.never "a move",
    ends(1000),
}
