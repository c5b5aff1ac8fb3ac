-- The standby is in maintenance, and the service crashes twice within ten minutes. The restart attempts are used up,
-- but no node can take over, so the service is restarted anyway.
return scenario "the service dies again, and no other server is there" {
    at(30,  maintenance("server02", { reason = "new disks" })),
    at(60,  crash_service "server01"),
    at(200, crash_service "server01"),
    expect.serves("server01", { from = 240, to = 1000 }),
    expect.never "a move",
    ends(1000),
}
