-- A database has become read-only. It still runs and accepts connections, so only a check that writes detects the
-- fault.
return scenario "a database responds, but accepts no writes" {
    set { failback = false, restart_deadline = 30 },
    at(60, break_service "server01"),
    expect.serves("server02", { from = 60, by = 120 }),
    expect.moves { exactly = 1 },
    ends(150),
}
